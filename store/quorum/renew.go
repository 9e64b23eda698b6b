package quorum

import (
	"context"
	"errors"
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/stack"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// renewal is one entry in a batch of renewals for a node.
type renewal struct {
	*dispatcher
	req protocol.Request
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
		for _, req := range d.start(ctx, limit, func(a *protocol.Attempt) []protocol.Request {
			return a.Renew(h.TTL, func(v protocol.Result) { outcomes <- outcome{i, v} })
		}) {
			batches[req.Node] = append(batches[req.Node], renewal{d, req})
		}
	}
	for i, batch := range batches {
		if len(batch) > 0 {
			s.requests.Go(func() {
				stack.Grow()
				ctx, cancel := s.requestContext(ctx, limit)
				defer cancel()
				s.nodes[i].renew(ctx, batch)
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
		case <-s.closed:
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

// renew sends a batch of renewals to the node in one request.
func (n *node) renew(ctx context.Context, batch []renewal) {
	hs := make([]driver.Hold, len(batch))
	for i, p := range batch {
		hs[i] = driver.Hold{Name: p.name, Kind: driver.Mutex, Owner: p.attempt.Owner(), Token: p.req.Token, TTL: p.req.TTL}
	}
	err := n.call(func() (worst error) {
		n.Renew(ctx, hs, func(i int, v driver.Validity, err error) {
			reply := protocol.Reply{Request: batch[i].req}
			reply.SetOutcome(v, err)
			batch[i].handle(reply)
			if protocol.OutcomeUnknown(err) || errors.Is(err, driver.ErrUnavailable) {
				worst = err
			}
		})
		return worst
	})
	if err == errUnresponsive {
		for _, p := range batch {
			p.handle(protocol.Reply{Request: p.req, Err: err})
		}
	}
}
