package quorum

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// Try implements driver.Store. The grant has a different owner ID than the request: a
// failed attempt releases its votes, and a released owner ID must not be reused.
func (s *Store) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if err := s.beginCall(); err != nil {
		return driver.Grant{}, err
	}
	defer s.endCall()
	if err := s.checkRequest(ctx, r); err != nil {
		return driver.Grant{}, err
	}
	if g, ok := s.regrant(ctx, r); ok {
		return g, nil
	}
	if err := s.monitor.ensureChecked(ctx); err != nil {
		return driver.Grant{}, err
	}
	return s.acquireUnreserved(ctx, r)
}

// checkRequest returns an error if r must be rejected without contacting the nodes.
func (s *Store) checkRequest(ctx context.Context, r driver.Request) error {
	if err := ctx.Err(); err != nil {
		return fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	if err := storeutil.CheckKind(&s.profile, r); err != nil {
		return err
	}
	switch {
	case r.Queue, r.Fair:
		return fmt.Errorf("%w: a quorum does not support fair locks; use a single store", driver.ErrRefused)
	case r.TTL > s.options.MaxTTL:
		return fmt.Errorf("%w: TTL %v exceeds Options.MaxTTL (%v)", driver.ErrRefused, r.TTL, s.options.MaxTTL)
	case !r.NotAfter.IsZero() && !time.Now().Before(r.NotAfter):
		return storeutil.Temporary("the request expired before it was sent")
	}
	return nil
}

// regrant handles a repeated Try by the current holder: it renews the hold and returns
// the grant again.
func (s *Store) regrant(ctx context.Context, r driver.Request) (g driver.Grant, ok bool) {
	d := s.holds.find(r.Name, r.Owner)
	if d == nil {
		return g, false
	}
	s.Renew(ctx, []driver.Hold{{Name: r.Name, Owner: r.Owner, TTL: r.TTL}}, func(_ int, v driver.Validity, err error) {
		if err == nil {
			g, ok = d.grant(r, v), true
		}
	})
	return g, ok
}

// Leave implements driver.Leaver. It does nothing, because Try already returns when
// its context is canceled.
func (s *Store) Leave(string) {}

// attempt asks the nodes for their votes under a new owner ID. If the vote is split, it
// waits for the awaited nodes but not for others.
func (s *Store) attempt(ctx context.Context, r driver.Request, awaited []int) (driver.Grant, error) {
	d := &dispatcher{s: s, name: r.Name, attempt: protocol.NewAttempt(len(s.nodes), ownerid.Another(r.Owner), r.TTL, s.tokens.next)}
	began := time.Now()
	d.claim = s.claimFor(r)
	d.attempt.SetFloor(r.Floor)
	for _, i := range awaited {
		d.attempt.Await(i)
	}
	results := make(chan protocol.Result, 1)
	d.send(d.start(ctx, proposalDeadline(ctx, r), func(a *protocol.Attempt) []protocol.Request {
		return a.Propose(func(v protocol.Result) { results <- v })
	}))
	select {
	case v := <-results:
		if b, ok := errors.AsType[*driver.Busy](v.Err); ok {
			b.Seen = waitStateOf(r.After).refused(b, d.votes(), time.Since(began))
		}
		if v.Err != nil {
			return driver.Grant{}, s.driverError(v.Err)
		}
		g := d.grant(r, v.Validity)
		if w := s.waiterOf(r.Owner); w != nil {
			w.granted, d.inLine = true, w.place.Others()
		}
		s.holds.add(d, r.Owner, g.Hold.Owner)
		return g, nil
	case <-ctx.Done():
		return driver.Grant{}, fmt.Errorf("%w: %w", s.driverError(d.abandon()), ctx.Err())
	case <-s.tasks.Context().Done():
		d.abandon()
		return driver.Grant{}, driver.ErrClosed
	}
}

// proposalDeadline returns the deadline for replies to a proposal. It is less than
// half the TTL away. It also precedes the caller's deadline, so that the error can
// give the outcome on every node. It matters only if a slow node is needed for a
// majority.
func proposalDeadline(ctx context.Context, r driver.Request) time.Time {
	now := time.Now()
	left := r.TTL / 2
	if end, ok := ctx.Deadline(); ok {
		left = min(left, end.Sub(now))
	}
	if !r.NotAfter.IsZero() {
		left = min(left, r.NotAfter.Sub(now))
	}
	return now.Add(left / 10 * 9)
}

// abandon releases the votes won so far and any that arrive later. It returns an error
// with the current outcome on each node.
func (d *dispatcher) abandon() error {
	d.mu.Lock()
	votes := &protocol.NoQuorumError{Errs: d.attempt.Votes()}
	reqs := d.attempt.Abandon()
	d.mu.Unlock()
	d.send(reqs)
	return votes
}

// votes returns the current outcome on each node.
func (d *dispatcher) votes() []error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.attempt.Votes()
}

func (d *dispatcher) grant(r driver.Request, v driver.Validity) driver.Grant {
	d.mu.Lock()
	defer d.mu.Unlock()
	token := d.attempt.Token()
	return driver.Grant{
		Hold:  driver.Hold{Name: r.Name, Kind: r.Kind, Owner: d.attempt.Owner(), Token: token, TTL: r.TTL, NotAfter: r.NotAfter},
		First: token, Last: token, Validity: v,
	}
}
