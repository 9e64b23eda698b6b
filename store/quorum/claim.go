package quorum

import (
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
)

// Clients race for a free lock, and a distant client loses every race. So an owner that has
// waited for long sends a claim with its proposals; see driver.Claim.

const (
	claimAfter = 2 * time.Second

	// A release may find the waiter in the middle of an attempt, and its next attempt may
	// need a greater token. The window must last for all these round trips.
	claimRounds    = 4
	minClaimWindow = 25 * time.Millisecond // covers the delays before a woken waiter tries
	maxClaimWindow = time.Second

	reservedPoll = 10 * time.Millisecond
)

// waitState is the value of driver.Busy.Seen. It passes from each refusal to the owner's next request.
type waitState struct {
	votes  []*driver.Busy // by node; nil if the node did not report the lock as busy
	voters []int          // the nodes that replied in time, and may vote
	took   time.Duration  // duration of the latest attempt
	since  time.Time      // when the owner was first refused
	rank   int64          // the lock's latest token at that time
}

// waitStateOf returns the state in b, or the zero value if there is none.
func waitStateOf(b *driver.Busy) (w waitState) {
	if b != nil {
		w, _ = b.Seen.(waitState)
	}
	return w
}

// refused returns the state after an attempt that the protocol has ended with b.
func (w waitState) refused(b *driver.Busy, votes []error, took time.Duration) waitState {
	if w.since.IsZero() {
		w.since, w.rank = time.Now(), b.Token
	}
	w.votes = make([]*driver.Busy, len(votes))
	for i, vote := range votes {
		if busy, ok := errors.AsType[*driver.Busy](vote); ok { // Wait changes it, and the attempt may still read it.
			w.votes[i] = new(*busy)
		}
	}
	w.voters, w.took = voters(votes), took
	return w
}

// acquireUnreserved is like acquire, but an owner's first request outlasts a reservation. It may
// be the only request, as in TryLock, and the waiter may have left.
func (s *Store) acquireUnreserved(ctx context.Context, r driver.Request) (driver.Grant, error) {
	g, err := s.acquire(ctx, r)
	for r.After == nil {
		b, ok := err.(*driver.Busy)
		if !ok || !b.Reserved {
			break
		}
		hasTime := time.Until(s.deadline(ctx)) > 2*(reservedPoll+waitStateOf(b).took)
		if !hasTime || s.tasks.Sleep(ctx, reservedPoll) != nil {
			break
		}
		g, err = s.acquire(ctx, r)
	}
	return g, err
}

// claimFor returns the claim for the next attempt of r, and records it for BeginWait. It is zero
// during a short wait.
func (s *Store) claimFor(r driver.Request) driver.Claim {
	w := waitStateOf(r.After)
	if w.since.IsZero() || time.Since(w.since) < claimAfter {
		return driver.Claim{}
	}
	c := driver.Claim{Rank: w.rank, Window: min(minClaimWindow+claimRounds*w.took, maxClaimWindow)}
	if waiter := s.waiterOf(r.Owner); waiter != nil {
		waiter.claim = c
	}
	return c
}

// withdraw removes a claim from the nodes. On a node that fails, the claim expires instead.
func (s *Store) withdraw(name, owner string, c driver.Claim) {
	_ = s.tasks.Sleep(s.ctx, c.Window) // A proposal that is still in flight would restore the claim.
	client := ownerid.Client(owner)
	for _, n := range s.nodes {
		s.requests.Go(func() {
			ctx, cancel := context.WithDeadline(s.ctx, s.deadline(s.ctx))
			defer cancel()
			_ = n.call(func() error { return n.Withdraw(ctx, name, client, c.Rank) })
		})
	}
}
