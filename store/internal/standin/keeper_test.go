package standin

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/task"
)

const pause = 3 * time.Second

// A fakeServer has the holds of one client.
type fakeServer struct {
	*Keeper

	mu       sync.Mutex
	status   Status
	began    time.Time
	holds    map[string]string // names by owner
	latency  time.Duration     // of Renew and Place
	silent   bool              // the client's own connection is dead
	late     int               // stand-ins that arrived after the pause
	calls    map[string]int
	reported int // losses
}

func run(t *testing.T, test func(*testing.T, *fakeServer)) {
	synctest.Test(t, func(t *testing.T) {
		tasks := task.NewGroup()
		defer tasks.Wait()
		defer tasks.Stop()
		s := &fakeServer{status: Status{Life: Life{ID: "first"}}, holds: map[string]string{}, calls: map[string]int{}}
		s.Keeper = New(Config{
			Tasks: tasks, Interval: time.Second,
			OnLost: func(driver.Hold, error) { s.do("", func() { s.reported++ }) },
			Locate: func(string) (Server, error) { s.do("locate", func() {}); return s, nil },
		})
		test(t, s)
	})
}

func (s *fakeServer) do(call string, f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls[call]++
	f()
}

func (s *fakeServer) grant(n int) {
	for i := range n {
		r := driver.Request{Name: fmt.Sprint(i), Owner: fmt.Sprint("client:", i), Kind: driver.Mutex}
		s.do("", func() { s.holds[r.Owner] = r.Name })
		s.Granted(s, s.status.Life, r, driver.Grant{Validity: driver.Validity{Sent: time.Now(), TTL: time.Minute}})
	}
}

// loseAll begins a life without holds.
func (s *fakeServer) loseAll() {
	s.do("", func() {
		s.began = time.Now()
		s.status = Status{Life{ID: s.began.String()}, s.began.Add(pause)}
		clear(s.holds)
	})
}

// want waits for d, and checks the number of holds on the server.
func (s *fakeServer) want(t *testing.T, d time.Duration, holds int) {
	t.Helper()
	synctest.Sleep(d)
	if len(s.holds) != holds || s.late > 0 {
		t.Errorf("the server has %d holds, of which %d came after the pause; want %d", len(s.holds), s.late, holds)
	}
}

func (s *fakeServer) Patience() time.Duration { return 250 * time.Millisecond }

func (s *fakeServer) Watch(ctx context.Context, w Watch) (status Status, _ error) {
	var silent bool
	if s.do("watch", func() { status, silent = s.status, s.silent }); silent && !w.Beside {
		<-ctx.Done()
	}
	return status, ctx.Err()
}

func (s *fakeServer) Prolong(context.Context, string) (status Status, _ error) {
	s.do("prolong", func() {
		s.status.Opens = s.began.Add(min(time.Since(s.began)+Prolongation, MaxPause))
		status = s.status
	})
	return status, nil
}

func (s *fakeServer) Renew(ctx context.Context, holds []driver.Hold, done func(int, driver.Validity, error)) {
	backoff.Sleep(ctx, s.latency)
	for i, h := range holds {
		var err error
		s.do("renew", func() {
			if s.holds[h.Owner] == "" {
				err = driver.ErrGone
			}
		})
		done(i, driver.Validity{}, err)
	}
}

func (s *fakeServer) Place(ctx context.Context, _ Life, standIns []StandIn, done func(int, error)) {
	backoff.Sleep(ctx, s.latency)
	for i, r := range standIns {
		s.do("place", func() {
			if s.holds[r.Owner] = r.Name; time.Now().After(s.status.Opens) {
				s.late++
			}
		})
		done(i, nil)
	}
}

func (s *fakeServer) release(owner string) error {
	s.do("release", func() { delete(s.holds, owner) })
	return nil
}

func TestIdleHoldersWorkDoesNotGrowWithItsHolds(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		s.grant(30_000)
		s.want(t, 10*time.Second, 30_000)
		if s.calls["watch"] != 10 || s.calls["locate"] > 10*sampleSize || s.calls["renew"] > 0 {
			t.Errorf("ten idle seconds took %v", s.calls)
		}
	})
}

func TestBriefHoldsNeedNoWatch(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		for range 20 {
			s.grant(1)
			time.Sleep(300 * time.Millisecond)
			s.Forget("client:0")
		}
		if s.want(t, time.Minute, 1); s.calls["watch"] > 0 {
			t.Errorf("the client has sent %d watches", s.calls["watch"])
		}
	})
}

func TestSlowRestoreProlongsThePauseAndIsNotRepeated(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		s.latency = 400 * time.Millisecond
		s.grant(10_000)
		s.loseAll()
		s.want(t, MaxPause, 10_000)
		if s.calls["place"] != 10_000 || s.reported != 10_000 || time.Until(s.status.Opens) > -time.Second {
			t.Errorf("%v and %d reports; the pause has lasted %v", s.calls, s.reported, s.status.Opens.Sub(s.began))
		}
	})
}

func TestQuickRestoreDoesNotProlongThePause(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		s.grant(100)
		s.loseAll()
		if s.want(t, pause, 100); s.calls["prolong"] > 0 {
			t.Error("the pause was prolonged")
		}
	})
}

func TestWatchWithoutAReplyGetsAnotherBesideIt(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		s.silent = true
		s.grant(1)
		s.loseAll()
		s.want(t, time.Second+s.Patience(), 1)
	})
}

func TestHoldThatWasRemovedInItsLifeGetsNoStandIn(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		s.grant(2)
		s.Missing("client:0")
		synctest.Wait()
		s.loseAll()
		s.Missing("client:1")
		s.want(t, pause, 1)
	})
}

func TestStandInSurvivesTheNextLossAndEndsWithItsLease(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		s.grant(1)
		for range 2 {
			s.loseAll()
			s.want(t, 10*time.Second, 1)
		}
		time.Sleep(time.Minute)
		s.loseAll()
		if s.want(t, pause, 0); s.Holding() {
			t.Error("the keeper still has the hold")
		}
	})
}

func TestReleaseWaitsForAStandInThatIsOnItsWay(t *testing.T) {
	run(t, func(t *testing.T, s *fakeServer) {
		s.latency = 200 * time.Millisecond
		s.grant(1)
		s.loseAll()
		time.Sleep(time.Second + 3*s.latency/2)
		s.Retire("client:0")
		if err := s.Released(t.Context(), "client:0", s.release); err != nil || s.calls["place"] != 1 {
			t.Errorf("Released returned %v after %v", err, s.calls)
		}
		s.want(t, pause, 0)
	})
}
