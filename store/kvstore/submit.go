package kvstore

import (
	"context"
	"slices"
	"time"
)

// maxRenewalDelay is the longest time for which a renewal waits for the end of another round.
const maxRenewalDelay = 500 * time.Millisecond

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
		impatient = time.After(max(delay+min(timeLeft(ctx)/4, maxRenewalDelay), 1)) // see backoff.Sleep
	}
	for {
		select {
		case <-ready:
			next = gates[0]
		case <-impatient:
			if c.overtake(ctx, a) {
				return true
			}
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
