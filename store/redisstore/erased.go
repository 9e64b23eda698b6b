package redisstore

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Suppose that A holds a lock, B waits for it, and Redis restarts without the hold. B finds the lock
// free, but A may still be working, so B stays out for up to a TTL and a half.
//
// Redis loses writes in ordinary restarts and failovers, and A usually finishes much sooner. So A's
// release, which finds its hold missing, writes a trace: a key that says up to which token the work has
// ended (lib/trace.lua). B's client asks for the trace again and again, and then lets its calls back in.

// recheckInterval is the time between two such requests of a client for one name.
const recheckInterval = 500 * time.Millisecond

// checkForLoss adds the last state that a waiter saw to op, its next request. The script refuses the
// lock if the server's data is older than that state; inline/erased.lua gives the format.
func (s *Store) checkForLoss(op *transport.Op, r driver.Request) {
	if r.After.Seen == (evictedHold{}) { // The server still knows that hold from its shadow.
		return
	}
	ms := script.Millis(s.stayOutTime(r))
	if b := r.After; b.Erased { // The client is staying out, and asks for the trace.
		holder, _ := b.Seen.(string)
		op.Ticket = fmt.Sprintf("!%d %d out %d %s %s", b.Token, b.Token, ms, holder, op.Ticket)
		return
	}
	if op.Ticket == "" {
		return
	}
	state, seen := "token", s.queue.LastSeen(r)
	switch {
	case s.queue.WasGrantedMutex(r.Owner):
		// A release has just handed the lock to this waiter, so the hold that it saw has ended.
		// Only the counter may have gone back.
		op.Floor = max(op.Floor, seen.Token)
		return
	case s.queue.ExpectsKeys(r, s.options.TokenTTL <= 0):
		state = "keys"
	}
	holder := seen.HolderAt(clock.Later(time.Now(), r.NotAfter))
	op.Ticket = fmt.Sprintf("!%d %d %s %d %s %s", seen.Token, seen.NeededTrace(), state, ms, holder, op.Ticket)
}

// stayOutTime returns for how long r must stay out if it finds the hold erased and no trace comes.
func (s *Store) stayOutTime(r driver.Request) time.Duration {
	if r.After.Erased {
		return r.After.Left
	}
	return storeutil.StayOutTime(r, s.queue.LongestHold(r.Owner))
}

// erased returns the reply to a request that has to stay out. The engine sends that reply back with
// each recheck, so it says what would admit the client: a trace that has reached Token, or a trace of
// the owner in Seen, if that is not "".
func (s *Store) erased(r driver.Request) error {
	b := &driver.Busy{Owner: r.After.Owner, Erased: true, Resting: r.After.Resting, Left: s.stayOutTime(r), Recheck: recheckInterval}
	if r.After.Erased {
		b.Token, b.Seen = r.After.Token, r.After.Seen
		s.queue.Cancel(r.Owner) // No Release follows a recheck.
	} else {
		seen := s.queue.LastSeen(r)
		b.Token, b.Seen = seen.NeededTrace(), seen.HolderAt(time.Now())
	}
	return b
}

// An audience is the waiters that may come back in after the release of a lost hold.
//
// The release proves only that this holder has stopped. Suppose that A's hold expired, C took the lock,
// and the server then lost C's hold. If A's late release admitted all waiters, one would work beside C.
type audience int

const (
	noWaiters  audience = iota // The hold may have had a successor that no waiter knows of.
	ownWaiters                 // Only a waiter that saw this hold can rule out a successor.
	allWaiters                 // The hold was the latest one.
)

// audienceOf returns the audience of a release that has not found its hold.
func (s *Store) audienceOf(own *registry.Hold) audience {
	switch {
	case own.InDoubt():
		return noWaiters
	case s.registry.MayHaveExpired(own): // That includes all detached holds.
		return ownWaiters
	}
	return allWaiters
}

// leaveTrace tells the waiters of h, whose data may be lost, that its work has ended. A reader or a
// permit leaves no trace, because the other holders may still be working. If the request fails, the
// waiters only stay out for longer.
func (s *Store) leaveTrace(ctx context.Context, n *transport.Node, h driver.Hold, to audience) {
	exclusive := h.Kind == driver.Mutex || h.Kind == driver.Write
	if to == noWaiters || !exclusive || h.Token == 0 || s.inQuorum.Load() {
		return
	}
	keys := []string{s.keys.Counter(h.Name), s.keys.Trace(h.Name)}
	if to == ownWaiters {
		keys = append(keys, keys[1]+":"+h.Owner)
	}
	_, _ = s.transport.RunBatched(ctx, n, &transport.Call{
		Script: script.Trace,
		Keys:   keys,
		Args:   []any{h.Token, script.Millis(max(h.TTL, time.Second))},
	}, nil)
}
