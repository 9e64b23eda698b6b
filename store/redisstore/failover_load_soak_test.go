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
)

// The master dies again and again under the locks of eight clients. Each goes on soon.
// A lock that no replica had heard of is then held by two, and a process that was
// stopped writes when another has its lock. A resource that checks tokens takes no write
// of the first one after one of the second.
func TestFailoverUnderLoad(t *testing.T) {
	for name, parameters := range map[string]string{"without replicas": "?timeout=3s", "with replicas": "?timeout=3s&replicas=1"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			g := redistest.StartGroup(t, redistest.Spec{})
			l := &load{t: t}
			ctx, stop := context.WithCancel(t.Context())
			var workers sync.WaitGroup
			for i := range l.cycles {
				c := openURL(t, g.URL()+parameters)
				workers.Go(func() { l.work(ctx, c, &l.cycles[i]) })
			}
			sleeper := openURL(t, g.URL()+parameters)
			deaths, slowest := testutil.Rounds(t, 3, 3), time.Duration(0)
			for range deaths {
				l.progress("with a master", func() {})
				master := g.Master()
				wakeStopped := l.sleep(sleeper, 1, holdfast.MutexOptions{TTL: ttl, NoRenew: true}, nil)
				// What the master grants from now on is lost; with replicas it grants nothing. Who
				// knows it alone hears of no other.
				g.Cut(master)
				unaware := openURL(t, "redis://"+master.Addr()+parameters)
				wakeForgotten := l.sleep(unaware, 0, holdfast.MutexOptions{TTL: 10 * limit}, holdfast.ErrNotReplicated)
				slowest = max(slowest, l.progress("after its death", func() {
					master.Kill()
					g.Successor(master)
				}))
				wakeForgotten()
				wakeStopped()
				g.Rejoin(master)
			}
			l.progress("after a failover", func() { g.Failover() }) // the master lives on, and refuses what it is asked
			stop()
			workers.Wait()
			t.Attr("seen", fmt.Sprintf("%d deaths of the master, after which all clients went on within %v; %d locks, %d of them held by two at once; %d writes, %d of them late and refused, %d late and taken",
				deaths, slowest.Round(100*time.Millisecond), l.locks.Load(), l.doubles.Load(), l.writes.Load(), l.refused.Load(), l.stale.Load()))
			if n := l.stale.Load(); n > 0 {
				t.Errorf("the resource took %d writes that came too late", n)
			}
			if n := l.refused.Load(); n < int64(deaths) {
				t.Errorf("the resource refused %d writes after %d deaths: the test does not try it", n, deaths)
			}
			if n := l.doubles.Load(); name == "without replicas" && n < int64(deaths) {
				t.Errorf("%d locks were held by two at once after %d deaths: the test makes nobody forget", n, deaths)
			}
		})
	}
}

// load is what eight clients do, and what a resource behind each name saw of it.
type load struct {
	t         *testing.T
	cycles    [8]atomic.Int64 // of each client
	resources [3]resource

	locks, doubles, writes, refused, stale atomic.Int64
}

// turn is one lease of a client.
type turn struct {
	*holdfast.Lease
	asked   time.Time
	entered time.Time // when it first wrote
	doubled bool      // somebody else got the lock before this lease ended
}

// resource is protected by a lock, and takes no token below one that it has seen.
type resource struct {
	mu      sync.Mutex // guards the following, and the last two fields of turns
	holders map[*turn]bool
	token   int64
	asked   time.Time // when the latest turn began whose write was taken
}

const ttl = 6 * time.Second

// progress waits until each client has locked and unlocked anew after a change, and
// returns how long that took.
func (l *load) progress(when string, change func()) time.Duration {
	l.t.Helper()
	begin := time.Now()
	change()
	for i := range l.cycles {
		before := l.cycles[i].Load()
		testutil.Eventually(l.t, fmt.Sprint("client ", i, " locks again ", when), func() bool { return l.cycles[i].Load() >= before+2 })
	}
	return time.Since(begin)
}

func (l *load) work(ctx context.Context, c *holdfast.Client, cycles *atomic.Int64) {
	for ctx.Err() == nil {
		i := rand.IntN(len(l.resources))
		now, err := l.lock(ctx, c, i, holdfast.MutexOptions{TTL: ttl})
		if err != nil { // somebody holds it for long, or there is no master
			continue
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-ctx.Done():
		}
		l.leave(i, now)
		cycles.Add(1)
	}
}

// sleep locks a resource for a process that is then stopped. With wake it goes on: it
// writes when somebody else has. There is no such process if the lock cannot be had for
// a reason that is given.
func (l *load) sleep(c *holdfast.Client, i int, o holdfast.MutexOptions, reason error) (wake func()) {
	l.t.Helper()
	now, err := l.lock(l.t.Context(), c, i, o)
	for late := time.Now().Add(limit); err != nil; now, err = l.lock(l.t.Context(), c, i, o) {
		if errors.Is(err, reason) {
			return func() {}
		}
		if time.Now().After(late) {
			l.t.Fatalf("not locked within %v: %v", limit, err)
		}
	}
	return func() {
		l.t.Helper()
		testutil.Eventually(l.t, "a later holder has written", func() bool { return l.resources[i].passedOn(now) })
		l.write(&l.resources[i], now)
		l.resources[i].forget(now)
	}
}

// lock locks a resource and writes to it.
func (l *load) lock(ctx context.Context, c *holdfast.Client, i int, o holdfast.MutexOptions) (*turn, error) {
	now := &turn{asked: time.Now()}
	o.Wait = time.Second
	var err error
	if now.Lease, err = c.Mutex(fmt.Sprint("k", i), &o).Lock(ctx); err != nil {
		return nil, err
	}
	l.locks.Add(1)
	l.write(&l.resources[i], now)
	return now, nil
}

// leave writes to a resource once more, though the lock may be lost, and unlocks it.
func (l *load) leave(i int, now *turn) {
	r := &l.resources[i]
	l.write(r, now)
	_ = now.Unlock()
	r.forget(now)
}

func (l *load) write(r *resource, now *turn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.holders[now] {
		for other := range r.holders {
			if !other.doubled && other.Check() == nil {
				other.doubled = true
				l.doubles.Add(1)
			}
		}
		if r.holders == nil {
			r.holders = make(map[*turn]bool)
		}
		r.holders[now] = true
		now.entered = time.Now()
	}
	l.writes.Add(1)
	if now.Token() < r.token {
		l.refused.Add(1)
		return
	}
	r.token = now.Token()
	if r.asked.After(now.entered) { // somebody has written who came later
		l.stale.Add(1)
	}
	if now.asked.After(r.asked) {
		r.asked = now.asked
	}
}

// passedOn reports whether somebody has written who came later.
func (r *resource) passedOn(now *turn) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.asked.After(now.entered)
}

func (r *resource) forget(now *turn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.holders, now)
}
