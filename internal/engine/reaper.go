package engine

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/timerq"
)

// reaper releases, in the background, holds that the store may have but no caller
// uses. Examples are a grant for a canceled caller and a hold whose release failed.
// It drops an entry once the hold has expired, so the set stays bounded in an outage.
type reaper struct {
	store   driver.Store
	timeout time.Duration
	limit   int // of inFlight
	tasks   *taskGroup
	emit    func(context.Context, Event)
	timers  *timerq.Queue[*pendingRelease]
	pending counter
	silent  atomic.Bool // a release has timed out since the latest success

	mu           sync.Mutex // guards the fields below
	closingSince time.Time  // zero until drain is called
	activeUntil  time.Time  // the latest reply, or the latest strayUntil if that is later
	inFlight     int
	backlog      []*pendingRelease // due, but not yet sent
}

// pendingRelease is a hold to release. It is finished when the store confirms a release
// that was sent after strayUntil, or when it has expired. Its times are system times.
type pendingRelease struct {
	record     driver.Hold
	values     context.Context
	strayUntil time.Time // see requester.strayUntil
	expiry     time.Time
	minHoldEnd time.Time             // the lock stays held until then
	onReply    func(driver.Released) // if set, gets the first reply instead of the observer

	// acceptsLate means that the store would still run the stray request after strayUntil. It is
	// cleared by the first reply.
	acceptsLate bool

	release func(context.Context, driver.Hold) (driver.Released, error) // if set, replaces Store.Release

	timer        timerq.Entry[*pendingRelease]
	failures     int
	recheckDelay time.Duration
}

const (
	// minRecheckDelay is the first delay before a release is repeated in case a stray
	// request has arrived. It quadruples each time, as an arrival becomes less likely.
	minRecheckDelay = 50 * time.Millisecond

	// These limit the releases in flight. Without batches, each takes a connection that callers
	// and renewals need.
	maxSingleReleases  = 8
	maxBatchedReleases = 1024
)

func newReaper(s driver.Store, timeout time.Duration, tasks *taskGroup, emit func(context.Context, Event)) *reaper {
	r := &reaper{store: s, timeout: timeout, tasks: tasks, emit: emit, limit: maxSingleReleases}
	if s.Profile().Batches {
		r.limit = maxBatchedReleases
	}
	r.timers = timerq.New(clock.Clock{}, tasks.start, r.dispatch)
	return r
}

// add takes ownership of p and sends its first release at the given time.
func (r *reaper) add(at time.Time, p *pendingRelease) {
	if !p.strayUntil.IsZero() {
		p.expiry = clock.Later(p.expiry, p.strayUntil.Add(p.record.TTL))
		r.markActive(p.strayUntil)
	}
	p.timer.Value = p
	r.pending.add(1)
	r.timers.Set(&p.timer, at, 0)
}

// dispatch appends due to the backlog and starts as many releases as the limit allows.
func (r *reaper) dispatch(due []*pendingRelease) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.backlog = append(r.backlog, due...)
	for len(r.backlog) > 0 && r.inFlight < r.limit {
		r.startLocked(r.popLocked())
	}
	for now := time.Now(); len(r.backlog) > 0 && !now.Before(r.backlog[0].expiry); {
		r.popLocked()
		r.pending.add(-1)
	}
}

func (r *reaper) popLocked() *pendingRelease {
	p := r.backlog[0]
	r.backlog[0], r.backlog = nil, r.backlog[1:]
	return p
}

func (r *reaper) startLocked(p *pendingRelease) {
	started := r.tasks.start(func(running context.Context) {
		r.send(running, p)
		r.mu.Lock()
		r.inFlight--
		r.mu.Unlock()
		r.dispatch(nil)
	})
	if started {
		r.inFlight++
	} else {
		r.pending.add(-1)
	}
}

// send sends one release and then finishes or reschedules p. The end of running cancels it.
func (r *reaper) send(running context.Context, p *pendingRelease) {
	sent := time.Now()
	timeout := min(r.timeout, max(p.record.TTL/3, time.Millisecond))
	ctx, cancel := context.WithTimeout(p.values, timeout)
	defer context.AfterFunc(running, cancel)()
	request := p.record
	request.Rest = max(0, p.minHoldEnd.Sub(sent))
	release := p.release
	if release == nil {
		release = r.store.Release
	}
	reply, err := release(ctx, request)
	cancel()
	now := time.Now()
	resumed := err == nil && p.acceptsLate && !now.Before(p.strayUntil)
	if err == nil {
		p.acceptsLate = false
		r.markActive(now)
		r.silent.Store(false)
	} else if now.Sub(sent) >= timeout/2 { // A store may give up somewhat before the deadline.
		r.silent.Store(true)
	}
	switch {
	case resumed:
		// A store that has stalled runs its backlog in any order, so the stray request may follow this release.
		r.report(p, reply)
		r.timers.Set(&p.timer, now.Add(timeout/3), 0)
	case err == nil && sent.Before(p.strayUntil):
		next := p.strayUntil
		// If this release found nothing, or only the known hold, the stray request has
		// not arrived yet and may do so soon.
		if !reply.Freed || p.onReply != nil {
			p.recheckDelay = max(4*p.recheckDelay, minRecheckDelay)
			next = clock.Earlier(now.Add(p.recheckDelay), next)
		}
		r.report(p, reply)
		r.timers.Set(&p.timer, next, 0)
	case err == nil:
		r.report(p, reply)
		r.pending.add(-1)
	case !now.Before(p.expiry), r.drainTimedOut(p, now):
		r.pending.add(-1)
	default:
		p.failures++
		r.timers.Set(&p.timer, clock.Earlier(now.Add(max(backoff.Delay(p.failures), min(lockerr.RetryAfter(err), r.timeout))), p.expiry), 0)
	}
}

func (r *reaper) report(p *pendingRelease, reply driver.Released) {
	if p.onReply != nil {
		p.onReply(reply)
		p.onReply = nil
		return
	}
	if reply.Freed {
		r.emit(p.values, Event{Kind: ReleasedInBackground, Name: p.record.Name, Owner: p.record.Owner, Token: p.record.Token, LockKind: p.record.Kind})
	}
}

// markActive raises activeUntil to t, and returns it.
func (r *reaper) markActive(t time.Time) time.Time {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.activeUntil = clock.Later(r.activeUntil, t)
	return r.activeUntil
}

// drain waits until no release is pending or ctx is done. It lets all of them expire once the
// store has been silent for a timeout, because each of a long backlog would time out in turn.
func (r *reaper) drain(ctx context.Context) error {
	start := time.Now()
	r.mu.Lock()
	r.closingSince = start
	r.mu.Unlock()
	for {
		left := r.timeout - time.Since(r.markActive(start))
		if left <= 0 && r.silent.Load() {
			return nil
		}
		limited, cancel := context.WithTimeout(ctx, max(left, minRecheckDelay))
		err := r.pending.wait(limited)
		cancel()
		if err == nil || ctx.Err() != nil {
			return err
		}
	}
}

// drainTimedOut reports whether a closing client should let p expire. It retries for
// one request timeout after both the start of drain and strayUntil.
func (r *reaper) drainTimedOut(p *pendingRelease, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return !r.closingSince.IsZero() && now.Sub(clock.Later(r.closingSince, p.strayUntil)) >= r.timeout
}
