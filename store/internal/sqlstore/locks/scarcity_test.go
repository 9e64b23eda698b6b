package locks

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/wakeup"
)

func watchHeld(t *testing.T, s *Store) (stop func()) {
	r := driver.Request{Name: "held", Kind: driver.Mutex, Owner: "waiter", TTL: time.Minute, Queue: true}
	return s.Watch(r, refused(t, s, r), func() {})
}

func TestWaiterGivesUpItsConnectionOnlyWhileFewAreLeft(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		f.Notifies = true
		f.Used.Store(80)
		defer watchHeld(t, s)()
		if f.Want("keep", 10*time.Second); f.Listener() == nil {
			t.Error("the waiter does not listen")
		}

		f.Used.Store(81)
		f.Drain("stand", 10*time.Second)
		f.Drain("keep", 0)
		f.Drain("poll", 0)
		if polls := f.Drain("stand", 10*time.Second); len(polls)+len(f.Drain("poll", 0)) > 16 || f.Listener() != nil {
			t.Errorf("%d polls in 10 s, want about one a second without a listener", len(polls))
		}
		if kept := f.Drain("keep", 0); len(kept) < 9 || slices.Max(kept) > 0 {
			t.Errorf("it has kept %v connections", kept)
		}
	})
}

func TestIdleClientGivesItsConnectionBackToACrowdedServer(t *testing.T) {
	for _, c := range []struct {
		used         int64
		active, want time.Duration
	}{{50, 0, time.Minute}, {51, 0, 5 * time.Second}, {90, 0, 0}, {90, 10 * time.Second, 5 * time.Second}} {
		run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
			f.Used.Store(c.used)
			for start := time.Now(); ; time.Sleep(time.Second) {
				if _, err := s.Get(t.Context(), "a"); err != nil {
					t.Fatal(err)
				}
				if time.Since(start) >= c.active {
					break
				}
			}
			f.Drain("keep", 0)
			idle := time.Now()
			for time.Since(idle) < time.Minute && !slices.Contains(f.Drain("keep", 50*time.Millisecond), 0) {
			}
			if got := time.Since(idle); (got - c.want).Abs() > 200*time.Millisecond {
				t.Errorf("%+v: it has kept it for %v", c, got)
			}
		})
	}
}

func TestHolderKeepsAConnection(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		g, err := s.Try(t.Context(), driver.Request{Name: "own", Kind: driver.Mutex, TTL: 24 * time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		f.Drain("sweep", time.Hour)
		if len(f.Drain("sweep", time.Minute)) == 0 {
			t.Error("the connection stays idle for a minute, after which a pool closes it")
		}
		f.Used.Store(100)
		defer watchHeld(t, s)()
		if kept := f.Drain("keep", 5*time.Second); slices.Contains(kept, 0) {
			t.Errorf("a holder has kept %v connections", kept)
		}
		if _, err := s.Release(t.Context(), g.Hold); err != nil {
			t.Fatal(err)
		}
		if kept := f.Drain("keep", 5*time.Second); !slices.Contains(kept, 0) {
			t.Errorf("after its release, a waiter has kept %v connections", kept)
		}
	})
}

func TestWaiterRecoversFromAPassingShortage(t *testing.T) {
	for name, shortage := range map[string]func(*Store, *fakebackend.Backend){
		"crowded": func(_ *Store, f *fakebackend.Backend) { f.Used.Store(51) },
		"full":    func(_ *Store, f *fakebackend.Backend) { f.Used.Store(100) },
		"refused": func(s *Store, _ *fakebackend.Backend) { s.scarcity.RecordRequest(lockerr.ErrNoConnection) },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
				f.Notifies = true
				defer watchHeld(t, s)()
				for range 50 {
					time.Sleep(wakeup.MaxPoll)
					shortage(s, f)
				}
				f.Used.Store(10)
				if time.Sleep(6 * time.Second); f.Listener() == nil {
					t.Error("the waiter does not listen")
				}
				f.Drain("keep", 0)
				f.Want("keep", 10*time.Second)
			})
		})
	}
}
