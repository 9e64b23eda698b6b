package kvstore

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// An operation changes a record. It is tried until a write succeeds, or none is needed.
type operation[T any] struct {
	// apply may run in another goroutine, even after update has returned.
	apply func(*state.Tx, history) (T, error)

	// yields reports whether an attempt with that result should make way for other writers
	// after a conflict. It is nil for an operation on a hold, which never does.
	yields func(T) bool

	renewal time.Duration // the TTL, if the operation is a renewal
}

// A history tells an operation about its earlier attempts.
type history struct {
	// writes has their IDs. Even one that met a conflict may have been applied, because a proxy
	// or a client library may have sent it twice.
	writes []string
	lost   int // the number that got no reply
}

// applied reports whether the record shows one of the writes.
func (h history) applied(tx *state.Tx) bool { return slices.ContainsFunc(h.writes, tx.Wrote) }

// An attempt is an operation's part in one round.
type attempt struct {
	apply   func(*state.Tx) // stores the result
	renewal bool
	yields  bool

	done        chan struct{} // closed when the fields below are set
	write       string        // the ID of the write that had the attempt's change, if any
	err         error         // of the round; the result holds if it is nil
	interrupted bool          // the round ended with its leader's context
}

const (
	maxLostWrites    = 2 // that an operation follows up itself
	immediateRetries = 3 // for an operation that does not yield
	maxBackoff       = time.Second
)

// update runs op on a record.
func update[T any](ctx context.Context, s *Store, space Space, name string, op operation[T]) (T, error) {
	return withCell(ctx, s, space, name, op.run)
}

func (op operation[T]) run(ctx context.Context, c *cell) (zero T, _ error) {
	var h history
	var delay time.Duration
	for failures := 1; ; failures++ {
		var result T
		var refusal error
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
		conflict := errors.Is(a.err, ErrConflict)
		lost := !conflict && !noEffect(a.err)
		if a.write != "" && (conflict || lost) {
			h.writes = append(h.writes, a.write)
		}
		if a.write != "" && lost {
			h.lost++
		}
		// The next read shows what became of a lost write, and the next write stops it.
		if ctx.Err() != nil || !conflict && !a.interrupted && (!lost || h.lost > maxLostWrites) {
			return zero, h.explain(a.err)
		}
		delay = min(op.backoff(c, failures, result), timeLeft(ctx)/4)
	}
}

// explain returns the error of an operation whose last round failed with err.
func (h history) explain(err error) error {
	switch conflicts := len(h.writes) - h.lost; {
	case len(h.writes) == 0:
		return unsent(err)
	case conflicts > immediateRetries:
		return fmt.Errorf("%w, after other clients had changed the record %d times", unknown(err), conflicts)
	}
	return unknown(err)
}

// backoff returns the delay after a number of failed attempts.
func (op operation[T]) backoff(c *cell, failures int, result T) time.Duration {
	limit := maxBackoff
	if op.yields == nil || !op.yields(result) {
		failures, limit = failures-immediateRetries, maxBackoff/4
	}
	if op.renewal > 0 {
		limit = state.PauseFor(op.renewal) / 4 // so that it cannot sleep through a pause
	}
	if failures <= 0 {
		return 0
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return rand.N(1 + min(max(c.latency, time.Millisecond)<<min(failures, 10), limit))
}

// timeLeft returns the time until the deadline of ctx, or a minute if that is less.
func timeLeft(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(time.Until(deadline), time.Minute)
	}
	return time.Minute
}

// submit has a take part in the next round. It leads that round itself unless another call
// has started one within the delay. It returns false if ctx ends during another call's round.
func (c *cell) submit(ctx context.Context, a *attempt, delay time.Duration) bool {
	c.mu.Lock()
	c.pending = append(c.pending, a)
	c.mu.Unlock()
	// The semaphores that a leader needs. A Try waits for a slot before it keeps the cell's
	// renewals out, and only one for each cell does, so that a hung name cannot take all slots.
	gates, passed := []chan struct{}{c.writing}, 0
	if a.yields {
		gates = []chan struct{}{c.trying, c.store.slots, c.writing}
	}
	defer func() {
		for _, g := range gates[:passed] {
			<-g
		}
	}()
	next := gates[0]
	var ready, impatient <-chan time.Time
	if delay > 0 {
		next, ready = nil, time.After(delay)
	}
	if a.renewal { // another call's request may hang for longer than the hold lasts
		impatient = time.After(timeLeft(ctx) / 2)
	}
	for {
		select {
		case <-ready:
			next = gates[0]
		case <-impatient:
			c.abort()
		case next <- struct{}{}:
			if passed++; passed == len(gates) {
				c.lead(ctx, a)
				return true
			}
			next = gates[passed]
		case <-a.done:
			return true
		case <-ctx.Done():
			return c.withdraw(a, ctx.Err())
		}
	}
}

// withdraw ends a with err, unless a round has taken it.
func (c *cell) withdraw(a *attempt, err error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.Index(c.pending, a)
	if i >= 0 {
		c.pending, a.err = slices.Delete(c.pending, i, i+1), unsent(err)
	}
	return i >= 0
}

func (c *cell) abort() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.abortRound != nil {
		c.abortRound()
	}
}
