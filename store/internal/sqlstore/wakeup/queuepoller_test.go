package wakeup

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/queue"
)

func TestPollWakesOnlyWaitersThatFit(t *testing.T) {
	var woken [5]bool
	q, permits := &watchedQueue{waiters: make(map[string]*queueWaiter)}, []int{2, 1, 2, 1, 1}
	for i, n := range permits {
		q.waiters[fmt.Sprint(i)] = &queueWaiter{wake: func() { woken[i] = true }, permits: n, capacity: 10}
	}
	q.updateSemaphore(queue.NewSemaphore(fakebackend.TenPermits(6, permits[:4]...)), time.Now())
	if want := [5]bool{true, true}; woken != want {
		t.Errorf("woke %v, want %v", woken, want)
	}
}
