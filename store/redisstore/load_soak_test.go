//go:build soak

package redisstore_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// These tests load the machine, so they do not run in parallel with others.

// TestCounterWithoutLock: without the lock some updates are lost, so that TestCounter can fail.
func TestCounterWithoutLock(t *testing.T) {
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	if got := s.count("count-without-lock", each); got >= counters*each {
		t.Errorf("the counter is %d: no update was lost", got)
	}
}

// Scripts vanish and connections break all the time: locks exclude, and are
// granted and freed.
func TestDisturbed(t *testing.T) {
	for _, command := range []string{"SCRIPT FLUSH", "CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE normal"} {
		t.Run(command, func(t *testing.T) {
			onEachLayout(t, redistest.Spec{}, func(s *site) {
				clients := []*holdfast.Client{s.open("timeout=3s"), s.open("timeout=3s")}
				stop := s.disturb(command)
				defer stop()
				var work sync.WaitGroup
				var inside [2]atomic.Int32
				for _, c := range clients {
					for i := range 4 {
						work.Go(func() { s.enter(c, fmt.Sprint("k", i%2), &inside[i%2], testutil.Rounds(t, 25, 25)) })
					}
				}
				work.Wait()
			})
		})
	}
}

// disturb gives a command over and over, until stop.
func (s *site) disturb(command string) (stop func()) {
	ctx, cancel := context.WithCancel(s.Context())
	var g sync.WaitGroup
	g.Go(func() {
		for ctx.Err() == nil {
			if _, err := s.TryDo(list(command)...); err != nil {
				s.Error(err)
			}
			select {
			case <-ctx.Done():
			case <-time.After(10 * time.Millisecond):
			}
		}
	})
	return func() {
		cancel()
		g.Wait()
	}
}

// enter takes a lock n times, and sees whether it is alone inside.
func (s *site) enter(c *holdfast.Client, name string, inside *atomic.Int32, n int) {
	ctx, cancel := context.WithTimeout(s.Context(), 2*limit)
	defer cancel()
	for range n {
		l, err := c.Mutex(name, nil).Lock(ctx)
		if err != nil {
			s.Errorf("Lock: %v", err)
			return
		}
		if inside.Add(1) > 1 {
			s.Error("two are inside")
		}
		inside.Add(-1)
		if err := unlock(l); err != nil {
			s.Errorf("Unlock: %v", err)
		}
	}
}

// Goroutines that never stop looking at locks keep no other from taking one, and have
// no more connections than others.
func TestLooksTakeTurns(t *testing.T) {
	patient := laned
	patient.timeout = 4 * limit // after an eighth of it they would go past the lanes
	x := newRig(t, patient)
	x.prime()
	const lookers = 100
	var looks atomic.Int32
	var all sync.WaitGroup
	ctx, stop := context.WithCancel(t.Context())
	for range lookers {
		all.Go(func() {
			for ctx.Err() == nil {
				_, _ = x.c.HoldersOf(ctx, "other")
				looks.Add(1)
			}
		})
	}
	testutil.Eventually(x, "all look again", func() bool { return looks.Load() > 2*lookers })
	for range 3 {
		lease, err := x.c.Mutex("mine", &holdfast.MutexOptions{TTL: limit / 2}).TryLock(t.Context()) // it may take a third of that
		if err != nil {
			t.Errorf("TryLock while others look: %v", err)
			break
		}
		x.must(lease.Unlock())
	}
	stop()
	all.Wait()
	if n := x.link.Connections(); n > redisstore.LaneCount+1 {
		t.Errorf("%d connections for %d who look, want at most %d", n, lookers, redisstore.LaneCount+1)
	}
}

// TestLeaveAlone: whenever callers leave, nobody else is disturbed who uses the same
// connections, and nothing stays taken.
func TestLeaveAlone(t *testing.T) {
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	locks := s.open("timeout=3s")
	over := time.Now().Add(2 * time.Second)
	var calls sync.WaitGroup
	for i := range 3 {
		calls.Go(func() {
			for time.Now().Before(over) {
				ctx, cancel := context.WithTimeout(t.Context(), rand.N(500*time.Microsecond))
				l, err := locks.Mutex(fmt.Sprint("leaves:", i), long).Lock(ctx)
				cancel()
				if err == nil {
					err = l.Unlock()
				}
				if err != nil && !errors.Is(err, context.DeadlineExceeded) {
					t.Errorf("who may leave: %v", err)
				}
			}
		})
		calls.Go(func() {
			for n := 0; time.Now().Before(over); n++ {
				if err := locks.Do(t.Context(), fmt.Sprint("stays:", i), func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
					t.Errorf("who stays, after %d locks: %v", n, err)
				}
			}
		})
	}
	calls.Wait()
	for i := range 3 {
		testutil.Eventually(s, "free", func() bool { return s.pttl(s.key(fmt.Sprint("leaves:", i))) == -2 })
	}
}

// A user's hash with a million fields costs as little as any, whatever is in it.
func TestHugeHash(t *testing.T) {
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	x := thing{name: "huge", what: "a hash of 1000002 fields", command: "HSET KEY mode read " + java + " 1", ttl: true}
	s.place(x)
	s.Do("EVAL", million, 1, s.key(x.name))
	c, store := s.open(), s.store()
	s.ResetCommands()
	s.refused(x, c, store)
	counts := s.Commands()
	for _, command := range words("hkeys hvals hgetall hscan hset hdel del unlink") {
		if counts[command] > 0 {
			t.Errorf("%s was used on a hash of a million fields", command)
		}
	}
}

const million = `
for i = 1, 1000 do
  local fields = {}
  for j = 1, 1000 do
    fields[2 * j - 1] = i * 1000 + j
    fields[2 * j] = ''
  end
  redis.call('HSET', KEYS[1], unpack(fields))
end`
