package redisstore

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Ordinary restarts and failovers of Redis lose writes, so its waiters look for evidence that
// they need not stay out; see lib/trace.lua.

// recheckInterval is the time between two such requests of a client for one name.
const recheckInterval = 500 * time.Millisecond

// checkForLoss makes op, the request of a waiter, look for a loss of data; see vanished.lua.
func (s *Store) checkForLoss(op *transport.Op, r driver.Request) {
	state := "token"
	switch {
	case r.After.Vanished:
		state = "out"
	case op.Ticket == "":
		return
	case s.queue.WasGrantedMutex(r.Owner): // That grant is the evidence.
		op.Floor = max(op.Floor, r.After.Token)
		return
	case s.queue.ExpectsKeys(r, s.options.TokenTTL <= 0):
		state = "keys"
	}
	holder := r.After.Owner
	if keyspace.ClientID(holder) == "" {
		holder = ""
	}
	op.Ticket = fmt.Sprintf("!%d %s %d %s %s", r.After.Token, state, script.Millis(s.stayOutTime(r)), holder, op.Ticket)
}

// stayOutTime returns for how long a loss of data keeps r out.
func (s *Store) stayOutTime(r driver.Request) time.Duration {
	if r.After.Vanished {
		return r.After.Left
	}
	return storeutil.StayOutTime(r, s.queue.LongestHold(r.Owner))
}

// vanished returns the reply to a request that has to stay out.
func (s *Store) vanished(r driver.Request) error {
	if r.After.Vanished { // No Release follows a recheck.
		s.queue.Cancel(r.Owner)
	}
	return &driver.Busy{Owner: r.After.Owner, Vanished: true, Resting: r.After.Resting, Left: s.stayOutTime(r), Token: r.After.Token, Recheck: recheckInterval}
}

// A writeProof is the Hold.Proof of a writer, whose Kind stays the same after a downgrade.
type writeProof struct {
	queue      any // the Proof of other kinds
	downgraded atomic.Bool
}

// leaveTrace tells the waiters of h, whose data may be lost, that its work has ended. If that
// fails, they only stay out for longer.
func (s *Store) leaveTrace(ctx context.Context, n *transport.Node, h driver.Hold, detached bool) {
	writer, _ := h.Proof.(*writeProof)
	exclusive := h.Kind == driver.Mutex || writer != nil && !writer.downgraded.Load()
	if !exclusive || h.Token == 0 || s.inQuorum.Load() {
		return
	}
	keys := []string{s.keys.Counter(h.Name), s.keys.Trace(h.Name)}
	if detached {
		keys = append(keys, keys[1]+":"+h.Owner)
	}
	_, _ = s.transport.RunBatched(ctx, n, &transport.Call{
		Script: script.Trace,
		Keys:   keys,
		Args:   []any{h.Token, script.Millis(max(h.TTL, time.Second))},
	}, nil)
}
