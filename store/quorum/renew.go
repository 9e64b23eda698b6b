package quorum

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/stack"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// renewal is one entry in a batch of renewals for a node.
type renewal struct {
	*dispatcher
	req    protocol.Request
	resent bool // it repeats a request whose reply is overdue; see report
}

// A renewalRound is a renewal in progress, which overlapping calls share.
type renewalRound struct {
	ctx  context.Context // of the call that has started it
	reqs []protocol.Request
	done []func(protocol.Result)
}

// PatientRenewals implements driver.Store.
func (s *Store) PatientRenewals() int {
	least := math.MaxInt
	for _, n := range s.nodes {
		least = min(least, n.PatientRenewals())
	}
	return least
}

// renew starts a renewal, and returns its requests.
//
// Suppose that the nodes need 5 s to reply. After 3 s, the engine calls Renew again beside the first
// call. A new round would ignore the replies to the first, and so would each later one, until the lease
// ran out. So while a caller still waits for a round, renew returns the same requests again.
func (d *dispatcher) renew(ctx context.Context, limit time.Time, ttl time.Duration, done func(protocol.Result)) (_ []protocol.Request, resent bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if r := d.renewing; r != nil && r.ctx.Err() == nil && r.reqs[0].TTL >= ttl {
		r.done = append(r.done, done)
		return r.reqs, true
	}
	r := &renewalRound{ctx: ctx, done: []func(protocol.Result){done}}
	d.values, d.limit, d.renewing = ctx, limit, r
	r.reqs = d.attempt.Renew(ttl, func(v protocol.Result) {
		if d.renewing == r {
			d.renewing = nil
		} else {
			// A later round has replaced this one, as for an Extend with a longer TTL. The lock
			// may well be held, so the caller must not take this result for a loss.
			v.Err = driver.ErrUnknown
		}
		for _, done := range r.done {
			done(v)
		}
	})
	return r.reqs, false
}

// Renew implements driver.Store.
func (s *Store) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	pending := make(map[int]bool, len(hs))
	for i := range hs {
		pending[i] = true
	}
	if err := s.beginCall(); err != nil {
		failPending(pending, done, err)
		return
	}
	defer s.endCall()
	if err := ctx.Err(); err != nil {
		failPending(pending, done, fmt.Errorf("%w: %w", driver.ErrUnavailable, err))
		return
	}
	type outcome struct {
		i int
		protocol.Result
	}
	outcomes := make(chan outcome, len(hs))
	limit, batches := s.deadline(ctx), make([][]renewal, len(s.nodes))
	for i, h := range hs {
		d := s.dispatcherFor(h)
		reqs, resent := d.renew(ctx, limit, h.TTL, func(v protocol.Result) { outcomes <- outcome{i, v} })
		for _, req := range reqs {
			batches[req.Node] = append(batches[req.Node], renewal{d, req, resent})
		}
	}
	// The call returns once a majority has replied. A slower node should still get its renewal, or its
	// vote would expire. But a silent one would collect a request from each renewal, so the remaining
	// requests get only the usual time.
	shared, cancel := s.requestContext(ctx, limit)
	linger := s.nodeLimit().Duration
	for _, h := range hs {
		linger = min(linger, h.TTL/3)
	}
	defer time.AfterFunc(linger, cancel)
	for i, batch := range batches {
		if len(batch) > 0 {
			s.requests.Go(func() {
				stack.Grow()
				s.nodes[i].renew(shared, batch)
			})
		}
	}
	for len(pending) > 0 {
		select {
		case o := <-outcomes:
			delete(pending, o.i)
			done(o.i, o.Validity, s.driverError(o.Err))
		case <-ctx.Done():
			failPending(pending, done, fmt.Errorf("%w: %w", driver.ErrUnknown, ctx.Err()))
			return
		case <-s.tasks.Context().Done():
			failPending(pending, done, driver.ErrClosed)
			return
		}
	}
}

func failPending(pending map[int]bool, done func(int, driver.Validity, error), err error) {
	for i := range pending {
		done(i, driver.Validity{}, err)
	}
}

// renew sends a batch of renewals to the node in one request. If the node is known to be unresponsive,
// nothing is sent. Each round is told so, or it would wait for that node until its deadline.
func (n *node) renew(ctx context.Context, batch []renewal) {
	hs := make([]driver.Hold, len(batch))
	for i, p := range batch {
		hs[i] = driver.Hold{Name: p.name, Kind: driver.Mutex, Owner: p.attempt.Owner(), Token: p.req.Token, TTL: p.req.TTL}
	}
	err := n.call(func() (worst error) {
		n.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
			reply := protocol.Reply{Request: batch[i].req}
			reply.SetOutcome(v, err)
			batch[i].report(reply)
			if protocol.OutcomeUnknown(err) || errors.Is(err, driver.ErrUnavailable) {
				worst = err
			}
		})
		return worst
	})
	if err == errUnresponsive {
		for _, p := range batch {
			p.report(protocol.Reply{Request: p.req, Err: err})
		}
	}
}

// report passes a node's reply to the round. A repeated request may time out while the original is still
// on its way. Counting that as the node's failure would discard the original's success.
func (r renewal) report(reply protocol.Reply) {
	if !r.resent || reply.Err == nil || errors.Is(reply.Err, driver.ErrGone) || errors.Is(reply.Err, driver.ErrRevoked) {
		r.handle(reply)
	}
}
