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

// Ordinary restarts and failovers of Redis lose writes, so its waiters look for evidence that
// they need not stay out; see lib/trace.lua.

// recheckInterval is the time between two such requests of a client for one name.
const recheckInterval = 500 * time.Millisecond

// checkForLoss makes op, the request of a waiter, look for a loss of data; see erased.lua.
func (s *Store) checkForLoss(op *transport.Op, r driver.Request) {
	if r.After.Seen == (evictedHold{}) { // Its shadow decides.
		return
	}
	ms := script.Millis(s.stayOutTime(r))
	if b := r.After; b.Erased {
		holder, _ := b.Seen.(string)
		op.Ticket = fmt.Sprintf("!%d %d out %d %s %s", b.Token, b.Token, ms, holder, op.Ticket)
		return
	}
	if op.Ticket == "" {
		return
	}
	state, seen := "token", s.queue.LastSeen(r)
	switch {
	case s.queue.WasGrantedMutex(r.Owner): // That grant is the evidence.
		op.Floor = max(op.Floor, seen.Token)
		return
	case s.queue.ExpectsKeys(r, s.options.TokenTTL <= 0):
		state = "keys"
	}
	holder := seen.HolderAt(clock.Later(time.Now(), r.NotAfter))
	op.Ticket = fmt.Sprintf("!%d %d %s %d %s %s", seen.Token, seen.NeededTrace(), state, ms, holder, op.Ticket)
}

// stayOutTime returns for how long a loss of data keeps r out.
func (s *Store) stayOutTime(r driver.Request) time.Duration {
	if r.After.Erased {
		return r.After.Left
	}
	return storeutil.StayOutTime(r, s.queue.LongestHold(r.Owner))
}

// erased returns the reply to a request that has to stay out. Its Token is the trace that admits
// the client, and its Seen is the owner whose own trace does, or "".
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

// An audience is the waiters for which a release proves that the lost hold has ended.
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

// leaveTrace tells the waiters of h, whose data may be lost, that its work has ended. If that
// fails, they only stay out for longer.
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
