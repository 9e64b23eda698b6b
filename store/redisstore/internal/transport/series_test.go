package transport

import (
	"fmt"
	"strings"
	"testing"
)

func TestDivideIntoSeries(t *testing.T) {
	op := func(name, code string, notAfter, floor int64) *pendingCall {
		s := &opState{Code: code, NotAfter: notAfter, Floor: floor}
		s.Counter = name
		return &pendingCall{call: Call{op: s}}
	}
	for _, c := range []struct {
		name string
		ops  []*pendingCall
		want string // the locks, deadline and floor of each series
	}{
		{"strictest limits", []*pendingCall{op("a", "1", 5, 5), op("b", "1", 4, 6), op("c", "1", 6, 4)}, "abc 4 6;"},
		{"interleaved", []*pendingCall{op("a", "1", 0, 0), op("b", "r", 0, 0), op("c", "1", 0, 0), op("d", "r", 0, 0)}, "ac 0 0;bd 0 0;"},
		{"order of one lock", []*pendingCall{op("a", "1", 0, 0), op("b", "r", 0, 0), op("b", "1", 0, 0)}, "a 0 0;b 0 0;b 0 0;"},
		{"nearly late", []*pendingCall{op("a", "1", 1, 0), op("b", "1", 900000, 0)}, "a 1 0;b 900000 0;"},
		{"floor far ahead", []*pendingCall{op("a", "1", 0, 900000), op("b", "1", 0, 1)}, "a 0 900000;b 0 1;"},
	} {
		var got strings.Builder
		for _, s := range divide(c.ops) {
			for _, p := range s.calls {
				got.WriteString(p.call.op.Counter)
			}
			fmt.Fprintf(&got, " %d %d;", s.notAfter, s.floor)
		}
		if got.String() != c.want {
			t.Errorf("%s: got %q, want %q", c.name, got.String(), c.want)
		}
	}
}
