package locks

import (
	"fmt"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

func TestAdmit(t *testing.T) {
	op := func(owner string, permits int) *sqlstore.Op {
		return &sqlstore.Op{Owner: owner, Permits: permits, Capacity: 10, Extra: &admission{Abandoned: new(atomic.Bool)}}
	}
	left, other := op("left", 1), op("other", 1)
	admissionOf(left).Abandoned.Store(true)
	other.Capacity = 11
	for name, c := range map[string]struct {
		semaphore *semaphore
		requests  []*sqlstore.Op
		want      string // owner/room of each admitted request
	}{
		"together":       {newSemaphore(fakebackend.TenPermits(4)), []*sqlstore.Op{op("a", 4), op("b", 3), op("c", 2)}, "a/10 c/10 "},
		"in order":       {newSemaphore(fakebackend.TenPermits(4, 2, 3, 2, 1)), []*sqlstore.Op{op("3", 1), op("2", 2), op("1", 3)}, "1/10 "},
		"beside tickets": {newSemaphore(fakebackend.TenPermits(4, 2, 3)), []*sqlstore.Op{op("a", 1), op("b", 1), op("0", 2)}, "a/7 0/7 "},
		"caller left":    {newSemaphore(fakebackend.TenPermits(9)), []*sqlstore.Op{left, op("a", 1)}, "a/10 "},
		"two limits":     {newSemaphore(sqlstore.Usage{}, nil), []*sqlstore.Op{op("a", 1), other}, "a/10 "},
	} {
		got := ""
		for _, op := range c.semaphore.admit(c.requests) {
			got += fmt.Sprintf("%s/%d ", op.Owner, op.Room)
		}
		if got != c.want {
			t.Errorf("%s: admitted %q, want %q", name, got, c.want)
		}
	}
}
