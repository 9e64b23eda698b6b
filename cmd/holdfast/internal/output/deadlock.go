package output

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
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

// Deadlocks maps the fingerprint of each hold in a deadlock to that deadlock.
type Deadlocks map[string]*holdfast.Deadlock

// NewDeadlocks indexes ds.
func NewDeadlocks(ds []holdfast.Deadlock) Deadlocks {
	index := make(Deadlocks)
	for i, d := range ds {
		for _, m := range d.Members {
			index[m.Fingerprint] = &ds[i]
		}
	}
	return index
}

// Of returns the deadlocks that any of the holds is in.
func (index Deadlocks) Of(hs []holdfast.Holder) (ds []*holdfast.Deadlock) {
	for _, h := range hs {
		if d := index[h.Fingerprint]; d != nil && !slices.Contains(ds, d) {
			ds = append(ds, d)
		}
	}
	return ds
}

// Annotate adds its deadlock to r, if it is in one.
func (index Deadlocks) Annotate(r *lockjson.Hold) {
	if d := index[r.Fingerprint]; d != nil {
		r.Deadlock = lockjson.NewDeadlock(*d)
	}
}
