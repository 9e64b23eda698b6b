//go:build soak && unix

package chaos

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// An entry is a line of a saved history.
type entry struct {
	at   time.Duration
	text string
}

// saveHistory writes the faults, the calls and the clients' logs to a file that outlasts the
// test, and returns its name. Each line also has the wall clock's time, as the logs do.
func (r *seededRun) saveHistory() string {
	entries := slices.Clone(r.faults)
	for _, o := range r.timeline.outages {
		if o.To != never {
			entries = append(entries, entry{o.To, fmt.Sprintf("fault of client %d ends", o.Client)})
		}
	}
	for _, h := range r.resource.histories(fenced, r.locks) {
		for _, g := range slices.Concat(h.grants, h.calls) {
			type fields grant // without the String method
			entries = append(entries, entry{cmp.Or(g.Returned, g.Requested), fmt.Sprintf("%+v", fields(g))})
		}
		for _, c := range h.latchCalls {
			type fields latchCall
			entries = append(entries, entry{c.Requested, fmt.Sprintf("%+v", fields(c))})
		}
	}
	slices.SortStableFunc(entries, func(a, b entry) int { return cmp.Compare(a.at, b.at) })
	var text strings.Builder
	origin := time.Now().Add(-now())
	for _, e := range entries {
		fmt.Fprintln(&text, origin.Add(e.at).Format("15:04:05.000000"), e.at, e.text)
	}
	for _, c := range r.all {
		fmt.Fprintf(&text, "\nclient %d:\n%s", c.id, c.Log())
	}
	f, err := os.CreateTemp("", "holdfast-chaos-*.txt")
	servertest.Check(r.t, err)
	_, err = f.WriteString(text.String())
	servertest.Check(r.t, errors.Join(err, f.Close()))
	return f.Name()
}
