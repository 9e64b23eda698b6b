package connlimit

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A limitedServer counts the connections of jobs.
type limitedServer struct {
	mu   sync.Mutex
	n    driver.Connections
	err  error
	peak int
	turn time.Time
}

func (s *limitedServer) Connections(context.Context) (driver.Connections, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.n, s.err
}

func (s *limitedServer) takeTurn(context.Context) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if time.Since(s.turn) <= TurnTime {
		return false
	}
	s.turn = time.Now()
	return true
}

func (s *limitedServer) connect(n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.n.Used += n
	s.peak = max(s.peak, s.n.Used)
}

func TestReplicasLeaveConnectionsToOthers(t *testing.T) {
	const replicas, jobs = 3, 40
	for _, n := range []driver.Connections{
		{Used: 3, Limit: 97, PerHolder: 1},
		{Used: 80, Limit: 97, PerHolder: 1},
		{Used: 89, Limit: 97, PerHolder: 1},
		{Used: 23, Limit: 30, PerHolder: 2},
		{Used: 3, Limit: 10, PerHolder: 1},
		{Used: 3, Limit: 30, PerHolder: 2},
		{Used: 3, Limit: 200, PerHolder: 2},
	} {
		synctest.Test(t, func(t *testing.T) {
			s, begin := &limitedServer{n: n}, time.Now()
			var attempts sync.WaitGroup
			for range replicas {
				r := NewRoom(s.Connections, s.takeTurn, func(output.Event) {})
				for range jobs {
					attempts.Go(func() {
						seat := r.Enter(t.Context(), 12*time.Hour)
						defer seat.Leave()
						time.Sleep(50 * time.Millisecond)
						s.connect(1)
						seat.Start()
						time.Sleep(800 * time.Millisecond)
						s.connect(n.PerHolder - 1)
						time.Sleep(time.Minute)
						s.connect(-n.PerHolder)
					})
				}
			}
			attempts.Wait()
			most := max(n.Limit/10, minReserve) + n.PerHolder - 1 // The reserve, and a rest that no job fits into.
			if left := n.Limit - s.peak; left < 1 || left > most || time.Since(begin) > time.Hour {
				t.Errorf("with %+v, the jobs left %d connections and took %v", n, left, time.Since(begin))
			}
		})
	}
}

func TestWaitForRoom(t *testing.T) {
	const limit = time.Hour
	for name, c := range map[string]struct {
		server *limitedServer
		want   time.Duration // for the second job
	}{
		"plenty":    {&limitedServer{n: driver.Connections{Used: 1, Limit: 100, PerHolder: 1}}, 0},
		"scarce":    {&limitedServer{n: driver.Connections{Used: 97, Limit: 100, PerHolder: 1}}, limit},
		"busy":      {&limitedServer{n: driver.Connections{Used: 96, Limit: 100, PerHolder: 1}}, 0},
		"refused":   {&limitedServer{err: lockerr.ErrNoConnection}, limit},
		"unknown":   {&limitedServer{}, 0},
		"no answer": {&limitedServer{err: errors.New("broken")}, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			logged, begin := 0, time.Now()
			r := NewRoom(c.server.Connections, c.server.takeTurn, func(output.Event) { logged++ })
			enter := func(ctx context.Context) *Seat {
				s := r.Enter(ctx, limit)
				s.Start()
				return s
			}
			if enter(t.Context()) == nil || time.Since(begin) > 0 {
				t.Errorf("%s: the only job had to wait", name)
			}
			if enter(t.Context()) == nil || time.Since(begin) != c.want || logged != int(c.want/limit) {
				t.Errorf("%s: the second job waited %v with %d warnings, want %v", name, time.Since(begin), logged, c.want)
			}
			time.Sleep(2 * TurnTime)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			if seated := enter(ctx) != nil; seated != (c.want == 0) {
				t.Errorf("%s: a job that stops waiting got a seat: %v", name, seated)
			}
		})
	}
}
