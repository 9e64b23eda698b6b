package sqlstore

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

func (f *fake) PoolSize() int      { return 0 }
func (f *fake) Full() bool         { return false }
func (f *fake) IdleConns() int     { return 0 }
func (f *fake) OwnsPool() bool     { return true }
func (f *fake) CloseIdle(keep int) { f.record("keep", keep) }

func (f *fake) Connections(context.Context) (Connections, error) {
	return Connections{Used: int(f.used.Load()), Limit: 100}, nil
}

func watchHeld(s *Store) (stop func()) {
	return s.Watch(driver.Request{Name: "k"}, &driver.Busy{Left: time.Hour, Seen: observation{token: 1, state: Held, at: time.Now()}}, func() {})
}

func TestWaiterGivesUpConnectionsAsTheyRunOut(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		f.notifications = make(chan string)
		defer watchHeld(s)()
		f.want("unlisten", 5*time.Second)
		f.used.Store(51)
		f.want("unlisten", 5*time.Second, 1)
		f.want("keep", 0)

		f.used.Store(81)
		f.drain("poll", 5*time.Second)
		f.used.Store(51) // because the waiters have left
		f.drain("keep", 0)
		if polls := f.drain("poll", 10*time.Second); len(polls) != 10 {
			t.Errorf("%d polls in 10 s, want 10", len(polls))
		}
		f.want("keep", 0, slices.Repeat([]int{0}, 10)...)
		f.drain("keep", 2*minScarcity)
		f.want("keep", 5*time.Second)
	})
}

func TestHolderKeepsAConnection(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fake) {
		g, err := s.Try(t.Context(), driver.Request{Name: "own", Kind: driver.Mutex, TTL: 24 * time.Hour})
		if err != nil {
			t.Fatal(err)
		}
		f.drain("sweep", time.Hour)
		if len(f.drain("sweep", time.Minute)) == 0 {
			t.Error("the connection stays idle for a minute, after which a pool closes it")
		}
		f.used.Store(100)
		defer watchHeld(s)()
		if kept := f.drain("keep", 5*time.Second); len(kept) == 0 || slices.Contains(kept, 0) {
			t.Errorf("a holder has kept %v connections", kept)
		}
		if _, err := s.Release(t.Context(), g.Hold); err != nil {
			t.Fatal(err)
		}
		if kept := f.drain("keep", 5*time.Second); !slices.Contains(kept, 0) {
			t.Errorf("after its release, a waiter has kept %v connections", kept)
		}
	})
}

func TestWaiterRecoversFromAPassingShortage(t *testing.T) {
	for name, shortage := range map[string]func(*Store, *fake){
		"crowded": func(_ *Store, f *fake) { f.used.Store(51) },
		"full":    func(_ *Store, f *fake) { f.used.Store(100) },
		"refused": func(s *Store, _ *fake) { s.scarcity.recordRequest(lockerr.ErrNoConnection) },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, s *Store, f *fake) {
				f.notifications = make(chan string)
				defer watchHeld(s)()
				for range 50 {
					time.Sleep(maxPoll)
					shortage(s, f)
				}
				f.used.Store(10)
				_ = s.sender.background(s.guard.lookAt([]string{"k"})) // the caller's next request
				time.Sleep(4 * time.Second)
				synctest.Wait()
				select {
				case f.notifications <- "k":
				default:
					t.Error("the waiter does not listen")
				}
				f.drain("keep", 0)
				f.want("keep", 10*time.Second)
			})
		})
	}
}
