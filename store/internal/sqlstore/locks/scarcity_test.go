package locks

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
)

func watchHeld(s *Store) (stop func()) {
	return s.Watch(driver.Request{Name: "k"}, &driver.Busy{Left: time.Hour, Seen: line.Observation{Token: 1, State: sqlstore.Held, At: time.Now()}}, func() {})
}

func TestWaiterGivesUpConnectionsAsTheyRunOut(t *testing.T) {
	const minScarcity = time.Minute
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		f.Notifications = make(chan string)
		defer watchHeld(s)()
		f.Want("unlisten", 5*time.Second)
		f.Used.Store(51)
		f.Want("unlisten", 5*time.Second, 1)
		f.Want("keep", 0)

		f.Used.Store(81)
		f.Drain("poll", 5*time.Second)
		f.Used.Store(51) // because the waiters have left
		f.Drain("keep", 0)
		if polls := f.Drain("poll", 10*time.Second); len(polls) != 10 {
			t.Errorf("%d polls in 10 s, want 10", len(polls))
		}
		f.Want("keep", 0, slices.Repeat([]int{0}, 10)...)
		f.Drain("keep", 2*minScarcity)
		f.Want("keep", 5*time.Second)
	})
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
		defer watchHeld(s)()
		if kept := f.Drain("keep", 5*time.Second); len(kept) == 0 || slices.Contains(kept, 0) {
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
				f.Notifications = make(chan string)
				defer watchHeld(s)()
				for range 50 {
					time.Sleep(line.MaxPoll)
					shortage(s, f)
				}
				f.Used.Store(10)
				_ = s.sender.Background(s.guard.LookAt([]string{"k"})) // the caller's next request
				time.Sleep(4 * time.Second)
				synctest.Wait()
				select {
				case f.Notifications <- "k":
				default:
					t.Error("the waiter does not listen")
				}
				f.Drain("keep", 0)
				f.Want("keep", 10*time.Second)
			})
		})
	}
}
