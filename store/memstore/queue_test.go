package memstore

import (
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// watchTicket queues owner for "n" and watches its ticket until the test ends.
func watchTicket(t *testing.T, s driver.Store, owner string, wake func()) driver.Request {
	t.Helper()
	r := driver.Request{Name: "n", Kind: driver.Mutex, Owner: owner, TTL: time.Hour, Queue: true, Fair: true}
	_, err := s.Try(t.Context(), r)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		t.Fatalf("Try returned %v, want Busy", err)
	}
	t.Cleanup(s.(driver.Watcher).Watch(r, b, wake))
	return r
}

func TestReleaseWakesOneTicket(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tickets = 1000
		server := NewServer()
		s := server.Store()
		h, woken := mustTry(t, s, "n"), 0
		for i := range tickets {
			watchTicket(t, s, fmt.Sprint(i), func() { woken++ })
		}
		for i := range tickets {
			if !release(t, s, h).Freed || woken != i+1 {
				t.Fatalf("%d wake-ups after %d releases", woken, i+1)
			}
			h.Owner = fmt.Sprint(i)
		}
		if l := server.locks["n"]; l.queue.byOwner != nil || l.timer != nil || len(l.waiting) > 0 {
			t.Errorf("left behind: %+v", l)
		}
	})
}

func TestClosedClientIsSkipped(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := NewServer()
		s, closed := server.Store(), server.Store()
		h := mustTry(t, s, "n")
		watchTicket(t, closed, "first", func() {})
		r := watchTicket(t, s, "second", func() {})
		closed.Close(t.Context())
		release(t, s, h)
		if _, err := s.Try(t.Context(), r); err != nil {
			t.Error(err)
		}
	})
}

func TestWaiterWithoutTicketGetsTurn(t *testing.T) {
	for _, used := range []bool{true, false} {
		synctest.Test(t, func(t *testing.T) {
			server := NewServer()
			s, other := server.Store(), server.Store()
			h, woken := mustTry(t, s, "n"), make(chan time.Time, 1)
			watchTicket(t, s, "first", func() {})
			watchTicket(t, s, "second", func() { woken <- time.Now() })
			release(t, s, h)
			r, b := mustBeBusy(t, other)
			defer other.(driver.Watcher).Watch(r, b, func() {})()
			if rel := release(t, s, driver.Hold{Name: "n", Owner: "first"}); rel.Unqueued != 1 {
				t.Errorf("Unqueued = %d, want 1", rel.Unqueued)
			}
			watchTicket(t, s, "third", func() {}) // must not take the free lock
			want := time.Now().Add(turnLength)
			if used {
				release(t, other, mustTry(t, other, "n"))
				want = time.Now()
			}
			if d := (<-woken).Sub(want); d != 0 {
				t.Errorf("turn used: %v; the next ticket was woken %v late", used, d)
			}
		})
	}
}
