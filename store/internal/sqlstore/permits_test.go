package sqlstore

import (
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// tenPermits returns a semaphore with a capacity of 10, and tickets of the owners 0, 1, and so on.
func tenPermits(used int, tickets ...int) *semaphore {
	var front []Ticket
	for i, permits := range tickets {
		front = append(front, Ticket{Owner: fmt.Sprint(i), Kind: driver.Permit, Permits: permits, Capacity: 10})
	}
	cover := Row{State: Shared, Owner: CoverOwner(10), Left: time.Hour, Permits: used}
	return newSemaphore(Usage{Row: cover, First: Row{Owner: "holder"}}, time.Now(), front)
}

func TestAdmit(t *testing.T) {
	op := func(owner string, permits int) *Op {
		return &Op{Owner: owner, Permits: permits, Capacity: 10, Extra: &admission{abandoned: new(atomic.Bool)}}
	}
	left, other := op("left", 1), op("other", 1)
	admissionOf(left).abandoned.Store(true)
	other.Capacity = 11
	for name, c := range map[string]struct {
		semaphore *semaphore
		requests  []*Op
		want      string // owner/room of each admitted request
	}{
		"together":       {tenPermits(4), []*Op{op("a", 4), op("b", 3), op("c", 2)}, "a/10 c/10 "},
		"in order":       {tenPermits(4, 2, 3, 2, 1), []*Op{op("3", 1), op("2", 2), op("1", 3)}, "1/10 "},
		"beside tickets": {tenPermits(4, 2, 3), []*Op{op("a", 1), op("b", 1), op("0", 2)}, "a/7 0/7 "},
		"caller left":    {tenPermits(9), []*Op{left, op("a", 1)}, "a/10 "},
		"two limits":     {newSemaphore(Usage{}, time.Now(), nil), []*Op{op("a", 1), other}, "a/10 "},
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

func TestPollWakesOnlyWaitersThatFit(t *testing.T) {
	var woken [5]bool
	q, permits := &watchedQueue{waiters: make(map[string]*queueWaiter)}, []int{2, 1, 2, 1, 1}
	for i, n := range permits {
		q.waiters[fmt.Sprint(i)] = &queueWaiter{wake: func() { woken[i] = true }, permits: n, capacity: 10}
	}
	q.updateSemaphore(tenPermits(6, permits[:4]...), time.Now())
	if want := [5]bool{true, true}; woken != want {
		t.Errorf("woke %v, want %v", woken, want)
	}
}
