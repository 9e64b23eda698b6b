// Package claim decides which machine runs a tick of a job whose schedule is unknown.
//
// A job's mutex alone does not do that, because a short job releases it before a machine with a
// slower clock tries. No fixed minimum hold suits every schedule either. But each machine starts
// a tick when its own clock shows the scheduled time, so all of them derive the same name from
// their clocks, however those differ. The first to lock that name has claimed the tick.
package claim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
)

const (
	// claimTime is how long a tick stays claimed. The names repeat every minute, which bounds
	// their number, so this plus the difference between the clocks must be less than a minute.
	claimTime = 30 * time.Second

	// early is how long before its second a tick may start, as after a correction of the clock.
	early = 100 * time.Millisecond

	// sameTick is the time within which two calls mean one tick, as when schedulers share a Guard.
	sameTick = 50 * time.Millisecond
)

// A Guard acquires the locks of one scheduler's jobs. It is safe for concurrent use.
type Guard struct {
	locks   *holdfast.Client
	options holdfast.MutexOptions
	warn    func(msg, name string, cause error)
	now     func() time.Time // the scheduler's clock

	mu      sync.Mutex
	running map[string]*holdfast.Lease // nil while Acquire is in progress
	second  int64                      // the Unix time that ticks refers to
	ticks   map[string]count
	starts  punctuality
}

// NewGuard returns a Guard. The options are those of the jobs' locks, and their AtLeast replaces
// the claims. It calls warn if a tick may have another claim on other machines.
func NewGuard(locks *holdfast.Client, o holdfast.MutexOptions, warn func(msg, name string, cause error)) *Guard {
	g := &Guard{locks: locks, options: o, warn: warn, running: map[string]*holdfast.Lease{}}
	g.SetClock(time.Now)
	return g
}

// SetClock sets the scheduler's clock. It must precede the first tick.
func (g *Guard) SetClock(now func() time.Time) {
	g.now = now
	g.starts.readClock(now())
}

// A count is the number of a job's ticks in one second.
type count struct {
	n    int
	last time.Time
}

// Acquire returns a lease if the caller is to run the named job now and then call Release. Its error
// matches [holdfast.ErrHeld] if the tick is skipped because of another run.
func (g *Guard) Acquire(ctx context.Context, name string) (*holdfast.Lease, error) {
	g.mu.Lock()
	now := g.now()
	claim := g.claimName(name, now)
	if cause := g.starts.tickStarted(now, g.ticks[name].n == 1); cause != nil && g.options.AtLeast == 0 {
		defer g.warn("the tick may run on several machines", name, cause) // once g.mu is free
	}
	// The store would admit a second run here if the first has lost its lock.
	if _, ok := g.running[name]; ok {
		g.mu.Unlock()
		return nil, fmt.Errorf("this process is already running the job: %w", &holdfast.HeldError{Name: name})
	}
	g.running[name] = nil
	g.mu.Unlock()

	lease, err := g.lock(ctx, name, claim)
	if err == nil {
		// The lease can end while the claim is released.
		if err = lease.Check(); err != nil {
			_ = lease.Unlock() // a failed release continues in the background
		}
	}

	g.mu.Lock()
	defer g.mu.Unlock()
	if err != nil {
		delete(g.running, name)
		return nil, err
	}
	g.running[name] = lease
	return lease, nil
}

// claimName names the current tick by its second of the minute, and numbers any further ticks in
// that second. The caller holds g.mu.
func (g *Guard) claimName(name string, now time.Time) string {
	now = now.Add(early)
	if g.ticks == nil || g.second != now.Unix() {
		g.second, g.ticks = now.Unix(), map[string]count{}
	}
	c := g.ticks[name]
	if now.Sub(c.last) >= sameTick {
		c = count{c.n + 1, now}
		g.ticks[name] = c
	}
	if c.n > 1 {
		return fmt.Sprintf("%s@%02d.%d", name, g.second%60, c.n)
	}
	return fmt.Sprintf("%s@%02d", name, g.second%60)
}

// lock claims the tick first. In the other order, a machine that is late for one tick could hold
// the job's lock just when another needs it for the next.
func (g *Guard) lock(ctx context.Context, name, claim string) (*holdfast.Lease, error) {
	if g.options.AtLeast == 0 {
		d := min(cmp.Or(g.options.TTL, claimTime), claimTime) // a quorum may allow no more than the TTL
		claimed, err := g.locks.Mutex(claim, &holdfast.MutexOptions{TTL: d, AtLeast: d}).TryLock(ctx)
		if errors.Is(err, holdfast.ErrHeld) {
			return nil, fmt.Errorf("the tick is already claimed: %w", err)
		}
		if err != nil {
			return nil, err
		}
		defer claimed.Unlock() // if this fails, the claim expires at the same time
	}
	return g.locks.Mutex(name, &g.options).TryLock(ctx)
}

// Lease returns the lease of the named job between Acquire and Release, and otherwise nil.
func (g *Guard) Lease(name string) *holdfast.Lease {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.running[name]
}

// Release unlocks a lease that Acquire returned. It returns the reason if the lease had ended
// early, or else the error of the release.
func (g *Guard) Release(lease *holdfast.Lease) error {
	err := cmp.Or(lease.Check(), lease.Unlock())
	g.mu.Lock()
	defer g.mu.Unlock()
	g.starts.runEnded()
	if g.running[lease.Name()] == lease {
		delete(g.running, lease.Name())
	}
	if errors.Is(err, holdfast.ErrNotHeld) { // the job has unlocked it
		return nil
	}
	return err
}
