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

// sweptLock is a oneLock with a pin and a floor.
type sweptLock struct {
	*oneLock
	pinned time.Time
	floor  int64
}

func (l *sweptLock) Pin(_ context.Context, ops []*sqlstore.Op) error {
	return l.do("pin", func() { l.pinned = time.Now().Add(ops[0].TTL) })
}

func (l *sweptLock) Floor(context.Context) (int64, error) { return l.floor, nil }

func (l *sweptLock) Poll(ctx context.Context, names []string) ([]sqlstore.Row, error) {
	if names[0] == sqlstore.PinName("a") {
		return []sqlstore.Row{{State: sqlstore.Free, Left: time.Until(l.pinned)}}, nil
	}
	return l.oneLock.Poll(ctx, names)
}

// withIdleWaiter runs test with a waiter that reads the held lock only when test calls look.
func withIdleWaiter(t *testing.T, test func(t *testing.T, l *sweptLock, s *Store, look func())) {
	withHeldLock(t, func(t *testing.T, held *oneLock, _ *Store) {
		l := &sweptLock{oneLock: held}
		s := New(l, driver.Profile{})
		defer s.Close(t.Context())
		s.guard.Watch("a", &driver.Busy{Left: time.Second}, 0)
		test(t, l, s, func() {
			_ = s.sender.Background(s.guard.LookAt([]string{"a"}))
			time.Sleep(time.Second)
			synctest.Wait()
		})
	})
}

func TestPausedWaiterTellsCleanupFromLoss(t *testing.T) {
	sweepRow := func(l *sweptLock) { l.floor, l.row = l.row.Token, sqlstore.Row{} }
	for name, tt := range map[string]struct {
		pause     time.Duration
		meanwhile func(*sweptLock)
		holdsOff  bool
	}{
		"a release and a cleanup": {59 * time.Minute, func(l *sweptLock) {
			if l.row.State = sqlstore.Free; time.Now().After(l.pinned) {
				l.floor, l.row = 99, sqlstore.Row{}
			}
		}, false},
		"an older client's cleanup":      {2 * sqlstore.Retention, sweepRow, false},
		"a deletion":                     {2 * sqlstore.Retention, func(l *sweptLock) { l.row = sqlstore.Row{} }, true},
		"a deletion and other cleanups":  {2 * sqlstore.Retention, func(l *sweptLock) { l.floor, l.row = 99, sqlstore.Row{} }, true},
		"a cleanup of a restored row":    {2 * sqlstore.Retention, func(l *sweptLock) { sweepRow(l); l.pinned = time.Now() }, true},
		"a deletion before any cleanups": {time.Second, sweepRow, true},
	} {
		withIdleWaiter(t, func(t *testing.T, l *sweptLock, s *Store, look func()) {
			look()
			time.Sleep(tt.pause)
			l.edit(func() { tt.meanwhile(l) })
			look()
			_, err := s.Try(t.Context(), fair("waiter"))
			if b, _ := errors.AsType[*driver.Busy](err); (err != nil) != tt.holdsOff || err != nil && !b.Vanished {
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
