package locks

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

func (*oneLock) Pin(context.Context, []*sqlstore.Op) error { return nil }

// sweptLock is a oneLock with a pin.
type sweptLock struct {
	*oneLock
	pinned time.Time
}

func (l *sweptLock) Pin(_ context.Context, ops []*sqlstore.Op) error {
	return l.do("pin", func() { l.pinned = time.Now().Add(ops[0].TTL) })
}

// withIdleWaiter runs test with a waiter that reads the held lock only when test calls look.
func withIdleWaiter(t *testing.T, test func(t *testing.T, l *sweptLock, s *Store, look func())) {
	withHeldLock(t, func(t *testing.T, held *oneLock, _ *Store) {
		l := &sweptLock{oneLock: held}
		s := New(l, driver.Profile{})
		defer s.Close(t.Context())
		s.guard.Watch("a", &driver.Busy{Left: time.Second}, 0)
		test(t, l, s, func() {
			_ = s.guard.Check(t.Context(), "a")
			synctest.Sleep(time.Second)
		})
	})
}

func TestPausedWaiterTellsCleanupFromLoss(t *testing.T) {
	deleteRow := func(l *sweptLock) { l.row = sqlstore.Row{} }
	for name, tt := range map[string]struct {
		pause     time.Duration
		meanwhile func(*sweptLock)
		staysOut  bool
	}{
		"a release and a cleanup": {59 * time.Minute, func(l *sweptLock) {
			if l.row.State = sqlstore.Free; time.Now().After(l.pinned) {
				deleteRow(l)
			}
		}, false},
		"a deletion":                     {2 * sqlstore.Retention, deleteRow, true},
		"a deletion before any cleanups": {time.Second, deleteRow, true},
	} {
		withIdleWaiter(t, func(t *testing.T, l *sweptLock, s *Store, look func()) {
			look()
			time.Sleep(tt.pause)
			l.edit(func() { tt.meanwhile(l) })
			look()
			_, err := s.Try(t.Context(), fair("waiter"))
			if b, _ := errors.AsType[*driver.Busy](err); (err != nil) != tt.staysOut || err != nil && !b.Erased {
				t.Errorf("after %s, Try returned %#v", name, err)
			}
		})
	}
}

func TestOnlyLongHoldsArePinned(t *testing.T) {
	for _, tt := range []struct {
		left    time.Duration
		failing string
		want    int
	}{{sqlstore.Retention, "", 0}, {time.Hour, "", 2}, {time.Hour, "pin", 3}} {
		withIdleWaiter(t, func(t *testing.T, l *sweptLock, _ *Store, look func()) {
			l.edit(func() { l.row.Left = tt.left })
			l.fail(tt.failing)
			for range 100 {
				look()
				l.fail("")
			}
			if got := l.calls["pin"]; got != tt.want {
				t.Errorf("%+v: %d writes in 100 s", tt, got)
			}
		})
	}
}
