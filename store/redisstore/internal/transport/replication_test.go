package transport

import (
	"errors"
	"fmt"
	"testing"
)

// Only grants depend on replicas. Other replies, even malformed ones, pass through
// unchanged.
func TestGranted(t *testing.T) {
	for _, c := range []struct {
		value any
		err   error
		want  bool
	}{
		{value: int64(1798762319526203), want: true},
		{value: []any{"ok", int64(1798762319526203), int64(30000)}, want: true},
		{value: []any{int64(1797502526203198), int64(30000)}, want: true},
		{value: int64(1798762319526203), err: errors.New("broken")},
		{value: []any{"busy", "somebody", int64(30000)}},
		{value: []any{}},
		{value: "OK"},
		{},
	} {
		if got := (Result{Value: c.value, Err: c.err}).granted(); got != c.want {
			t.Errorf("%s: granted() = %v", fmt.Sprint(c.value, c.err), got)
		}
	}
}
