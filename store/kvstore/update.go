package kvstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// An operation changes a record. It is tried until a write succeeds, or none is needed.
type operation[T any] struct {
	// apply may run in another goroutine, even after update has returned.
	apply func(*state.Tx, history) (T, error)

	// yields reports whether an attempt with that result should make way for other writers
	// after a conflict. It is nil for an operation on a hold, which never does.
	yields func(T) bool

	owner   string        // set if the operation backs off in a crowd
	waits   bool          // the caller will try again after *driver.Busy
	renewal time.Duration // the TTL, if the operation is a renewal
}

// A history tells an operation about its earlier attempts.
type history struct {
	// writes has their IDs. Even one that met a conflict may have been applied, because a proxy
	// or a client library may have sent it twice.
	writes    []string
	since     int64 // the serial number of the record that the first one was to replace
	lost      int   // the number of rounds whose write got no reply
	pauses    int   // the number of retries that the server has asked for
	conflict  bool
	overtaken bool // the record changed between two of them
	starving  bool // see cell.starving

	busy      *driver.Busy // the result of the latest write, if that was only for the queue
	lostGrant bool         // a write with a grant got no reply
}

// applied reports whether the record shows one of the writes.
func (h history) applied(tx *state.Tx) bool { return slices.ContainsFunc(h.writes, tx.Wrote) }

// check returns an error if one of the writes may have been applied although the record does not show it.
func (h history) check(tx *state.Tx) error {
	if len(h.writes) == 0 || tx.Serial-h.since <= int64(len(tx.Writes)) {
		return nil
	}
	return fmt.Errorf("%w: a write was not confirmed, and the record has changed too often since", driver.ErrUnknown)
}

// An attempt is an operation's part in one round.
type attempt struct {
	apply   func(*state.Tx) // stores the result
	renewal bool
	yields  bool

	done        chan struct{} // closed when the fields below are set
	write       string        // the ID of the write that had the attempt's change, if any
	base        int64         // the serial number of the record that it was to replace
	err         error         // of the round; the result holds if it is nil
	interrupted bool          // the round ended with its leader's context
}

const (
	maxLostWrites    = 2 // that an operation follows up itself
	immediateRetries = 3 // for an operation that does not yield
	maxHoldBackoff   = 250 * time.Millisecond
	maxTryBackoff    = 5 * time.Second
	backoffPerTicket = 200 * time.Millisecond
)

// update runs op on a record.
func update[T any](ctx context.Context, s *Store, space Space, name string, op operation[T]) (T, error) {
	return withCell(ctx, s, space, name, op.run)
}

func (op operation[T]) run(ctx context.Context, c *cell) (zero T, _ error) {
	switch {
	case op.renewal == 0:
	case lockerr.IsPatient(ctx):
		c.patient.Add(1)
		defer c.patient.Add(-1)
	case c.patient.Load() > 0:
		// Its write could defeat theirs, so it waits while they get replies. Then it acts as another client.
		c.awaitSilence(ctx)
		c = newCell(c.store, c.cellID)
	}
	var h history
	var delay time.Duration
	for failures := 1; ; failures++ {
		var result T
		var refusal error
		h.starving = c.starving()
		past := h
		a := &attempt{
			apply:   func(tx *state.Tx) { result, refusal = op.apply(tx, past) },
			renewal: op.renewal > 0, yields: op.yields != nil, done: make(chan struct{}),
		}
		if !c.submit(ctx, a, delay) {
			return zero, unknown(ctx.Err())
		}
		if a.err == nil {
			return result, refusal
		}
		retry := h.add(a, refusal) && ctx.Err() == nil
		if retry && !a.interrupted && lockerr.RetryAfter(a.err) > 0 {
			retry = c.shows(ctx, a.write) // After that delay, a busy record would have forgotten it.
		}
		delay = op.backoff(c, failures, result, h.busy != nil && errors.Is(a.err, ErrConflict))
		delay = c.untilGap(delay)
		limit := timeLeft(ctx) / 4
		if op.owner != "" && errors.Is(a.err, ErrConflict) {
			delay = max(delay, c.crowdBackoff(op.owner, failures, h.busy != nil))
		}
		// If only a ticket is missing, the lock is busy all the same. Callers then neither
		// crowd a slow server nor give up on it.
		if op.waits && h.busy != nil && !h.lostGrant && (ctx.Err() != nil || retry && delay > limit) {
			c.postponeTickets(delay)
			h.busy.Position = 0
			return zero, h.busy
		}
		if retry {
			delay = min(delay, max(limit, minPoll))
		} else if delay, retry = op.pause(ctx, &h, a.err); !retry {
			return zero, h.explain(a.err)
		}
	}
}

// shows reports whether a read finds that a write was applied.
func (c *cell) shows(ctx context.Context, write string) bool {
	if write == "" {
		return false
	}
	snap, err := c.read(ctx)
	return err == nil && slices.Contains(snap.record.Writes, write)
}

// pause returns the delay before a retry that the server has asked for, if op must make that
// retry itself. The caller's would start without the history, and take an applied write for
// another client's. Acquires and renewals need no history, because their holds name the owner.
func (op operation[T]) pause(ctx context.Context, h *history, err error) (_ time.Duration, retry bool) {
	if len(h.writes) == 0 || op.yields != nil || op.renewal > 0 || !lockerr.AsksForRetry(err) || ctx.Err() != nil {
		return 0, false
	}
	h.pauses++
	end, _ := ctx.Deadline()
	return lockerr.NextRetry(err, h.pauses, end)
}

// add records a failed attempt, and reports whether another should follow. After a lost write,
// the next read shows what became of it, and the next write stops it.
func (h *history) add(a *attempt, refusal error) (retry bool) {
	conflict := errors.Is(a.err, ErrConflict)
	if !conflict && noEffect(a.err) {
		return a.interrupted
	}
	if a.write != "" {
		if len(h.writes) == 0 {
			h.since = a.base
		}
		h.overtaken = h.overtaken || a.base > h.since
		h.writes = append(h.writes, a.write)
		h.busy, _ = errors.AsType[*driver.Busy](refusal)
		h.lostGrant = h.lostGrant || refusal == nil && !conflict
	}
	if !conflict {
		h.lost++
	}
	h.conflict = h.conflict || conflict
	return conflict || a.interrupted || h.lost <= maxLostWrites
}

// explain returns the error of an operation whose last round failed with err.
func (h history) explain(err error) error {
	switch {
	case len(h.writes) == 0:
		return unsent(err)
	case h.conflict:
		err = fmt.Errorf("%w, after a conflict with another client's write", unknown(err))
		if h.overtaken {
			err = lockerr.Matching(err, lockerr.ErrContended)
		}
		return lockerr.Matching(err, lockerr.Join(driver.ErrTemporary, lockerr.ErrOutpaced))
	}
	return unknown(err)
}

// backoff returns the delay after a number of failed attempts. If ticketConflict is set, the
// last one was to write only a ticket, and another client wrote first.
func (op operation[T]) backoff(c *cell, failures int, result T, ticketConflict bool) time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	doublings, limit := failures-immediateRetries, maxHoldBackoff
	switch {
	case op.renewal > 0:
		limit = state.PauseFor(op.renewal) / 4 // so that it cannot sleep through a pause
	case op.yields != nil && op.yields(result):
		doublings, limit = c.failedWrites, maxTryBackoff // that count outlasts the call
		if ticketConflict {
			// A crowd soon fills the queue. Without one, longer delays would only starve a distant client.
			limit = min(limit, time.Duration(max(c.longestQueue, 1))*max(backoffPerTicket, 2*c.usual))
		}
	}
	if doublings <= 0 {
		return 0
	}
	return rand.N(1 + min(max(c.usual, time.Millisecond)<<min(doublings, 12), limit))
}

// starving reports whether the client has been losing the races for the record for a while.
func (c *cell) starving() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.failedWrites >= immediateRetries && time.Since(c.failingSince) > state.Gap/2
}

// untilGap shortens a delay that would last into the next gap. A crowd that has overloaded the
// server gains nothing from a gap, and must keep backing off.
func (c *cell) untilGap(delay time.Duration) time.Duration {
	tx, _ := c.peek()
	c.mu.Lock()
	defer c.mu.Unlock()
	if tx == nil || 2*c.latency > state.Gap {
		return delay
	}
	if until, known := tx.UntilGap(); known {
		return min(delay, until+rand.N(state.Gap/20))
	}
	return delay
}

// postponeTickets keeps Wait from returning for d, if the next Try would only write a ticket.
func (c *cell) postponeTickets(d time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.ticketsFrom = time.Now().Add(d)
}

func (c *cell) untilTickets() time.Duration {
	c.mu.Lock()
	defer c.mu.Unlock()
	return time.Until(c.ticketsFrom)
}

// timeLeft returns the time until the deadline of ctx, or a minute if that is less.
func timeLeft(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(deadline), time.Minute)
	}
	return time.Minute
}
