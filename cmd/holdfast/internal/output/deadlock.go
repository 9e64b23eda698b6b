package output

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
)

// DescribeDeadlock returns one sentence that names all members of d.
func DescribeDeadlock(d holdfast.Deadlock) string {
	var parts []string
	for _, m := range d.Members {
		who := fmt.Sprintf("pid %d on %s", m.PID, quoteField(m.Host))
		if m.Label != "" {
			who += " (" + quoteField(m.Label) + ")"
		}
		parts = append(parts, fmt.Sprintf("%s holds %q and waits for %q", who, m.Holds, m.WaitsFor))
	}
	return "deadlock: " + strings.Join(slices.Compact(parts), ", ") // One process may hold several permits.
}
