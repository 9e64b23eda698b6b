package locks

import (
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// refused returns the reply to a request for a busy lock.
func refused(t *testing.T, s *Store, r driver.Request) *driver.Busy {
	t.Helper()
	_, err := s.Try(t.Context(), r)
	b, ok := errors.AsType[*driver.Busy](err)
	if !ok {
		t.Fatalf("Try returned %v, want Busy", err)
	}
	return b
}

func (l *oneLock) edit(f func()) { _ = l.do("edit", f) }

// The new table has the same row and tickets, so nothing else would wake the waiters.
func TestWaitersLearnThatTheyStayOut(t *testing.T) {
	const watchedPoll = time.Second
	withHeldLock(t, func(t *testing.T, l *oneLock, _ *Store) {
		l.edit(func() { l.row.Table = 1 })
		var replies []func() *driver.Busy
		var woken atomic.Int32
		for owner := range 2 {
			s, r := l.open(), fair(owner)
			defer s.Watch(r, refused(t, s, r), sync.OnceFunc(func() { woken.Add(1) }))()
			replies = append(replies, func() *driver.Busy { return refused(t, s, r) })
		}
		time.Sleep(2 * watchedPoll)
		l.edit(func() { l.row.Table = 2 })
		if time.Sleep(2 * watchedPoll); woken.Load() != 2 {
			t.Errorf("%d of 2 waiters were woken", woken.Load())
		}
		for _, reply := range replies {
			if b := reply(); !b.Erased || b.Owner != "holder" || b.Left < 89*time.Minute || b.Left > 90*time.Minute {
				t.Errorf("the reply is %#v", b)
			}
		}
	})
}

// The refusal is then all that the waiter knows of the hold.
func TestWaiterStaysOutIfTheRowIsErasedBeforeItsFirstPoll(t *testing.T) {
	for _, isFair := range []bool{false, true} {
		withHeldLock(t, func(t *testing.T, l *oneLock, _ *Store) {
			refused(t, l.open(), fair("first"))
			s, r := l.open(), fair("waiter")
			r.Fair, r.Queue = isFair, isFair
			busy := refused(t, s, r)
			l.edit(func() { l.row = sqlstore.Row{} })
			defer s.Watch(r, busy, func() {})()
			if b := refused(t, s, r); !b.Erased {
				t.Errorf("with Fair = %t, the reply is %#v", isFair, b)
			}
		})
	}
}

// A client that has just had its turn stands in line before the next holder has acquired.
func TestWaiterThatHasSeenOnlyAFreeLockStaysOutIfItsRowIsErased(t *testing.T) {
	for idle, want := range map[time.Duration]bool{0: true, sqlstore.Retention: false} { // The cleanup deletes an old row.
		withHeldLock(t, func(t *testing.T, l *oneLock, first *Store) {
			defer first.Watch(fair("first"), refused(t, first, fair("first")), func() {})()
			l.unlock(l.open(), "holder")
			time.Sleep(idle)
			l.edit(func() { l.tickets[0].expiry = time.Now().Add(time.Minute) })
			s := l.open()
			busy := refused(t, s, fair("waiter"))
			l.edit(func() { l.row = sqlstore.Row{} })
			defer s.Watch(fair("waiter"), busy, func() {})()
			if b := refused(t, s, fair("waiter")); b.Erased != want || want && b.Left < 59*time.Minute {
				t.Errorf("%v after the release, the reply is %#v", idle, b)
			}
		})
	}
}
