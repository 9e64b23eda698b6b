package quorum

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/stack"
	"github.com/holdfast-go/holdfast/store/quorum/internal/protocol"
)

// dispatcher sends the requests of one attempt to the nodes and feeds the replies back.
// Each request has its own goroutine, so a slow node does not delay the others.
type dispatcher struct {
	s      *Store
	name   string
	claim  driver.Claim
	inLine int      // the other waiters in the line that the owner came from
	owners []string // keys in the holdTable; guarded by holdTable.mu

	mu       sync.Mutex // guards the following
	attempt  *protocol.Attempt
	values   context.Context // the latest caller's context, used only for its values
	limit    time.Time       // deadline for replies
	gone     []*node         // nodes that reported the end of the hold
	renewing *renewalRound   // nil unless a renewal has no result yet
}

// start begins an operation on the attempt and returns its first requests. From now on,
// requests carry the given context's values and have limit as their deadline.
func (d *dispatcher) start(values context.Context, limit time.Time, step func(a *protocol.Attempt) []protocol.Request) []protocol.Request {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.values, d.limit = values, limit
	return step(d.attempt)
}

// send sends reqs, and any follow-up requests, in the background. The requests of one
// call share a context, so they need only one timer.
func (d *dispatcher) send(reqs []protocol.Request) {
	if len(reqs) == 0 {
		return
	}
	d.mu.Lock()
	values, limit := d.values, d.limit
	d.mu.Unlock()
	if lockerr.IsPatient(values) { // Only the renewal itself needs that long.
		limit = time.Now().Add(min(d.s.nodeLimit().Duration, reqs[0].TTL/3))
	}
	ctx, cancel := d.s.requestContext(values, limit)
	var pending atomic.Int32
	pending.Store(int32(len(reqs)))
	d.s.requests.Add(len(reqs))
	for i := range reqs {
		go func() {
			defer d.s.requests.Done()
			stack.Grow()
			if req := &reqs[i]; req.Op == protocol.OpRenew {
				d.s.nodes[req.Node].renew(ctx, []renewal{{dispatcher: d, req: *req}})
			} else {
				d.handle(d.roundTrip(ctx, *req))
			}
			if pending.Add(-1) == 0 {
				cancel()
			}
		}()
	}
}

func (d *dispatcher) handle(reply protocol.Reply) {
	if errors.Is(reply.Err, driver.ErrQuarantine) {
		d.s.monitor.start()
	}
	d.s.tokens.observe(protocol.LatestToken(reply.Err))
	d.mu.Lock()
	if reply.Err == nil && reply.Op != protocol.OpRelease && reply.Op != protocol.OpGrace {
		d.gone = slices.DeleteFunc(d.gone, func(n *node) bool { return n == d.s.nodes[reply.Node] }) // the node has the hold again
	}
	reqs := d.attempt.Handle(reply)
	d.mu.Unlock()
	d.send(reqs)
}

// voteGrace is how long to wait for replies that are useful but not required: before
// reporting a refusal, giving up a split vote or raising the token, and when checking
// the nodes before the first lock.
const voteGrace = 10 * time.Millisecond

// roundTrip sends a request other than a renewal and waits for the reply.
func (d *dispatcher) roundTrip(ctx context.Context, req protocol.Request) protocol.Reply {
	if req.Op == protocol.OpGrace {
		_ = d.s.tasks.Sleep(d.s.ctx, voteGrace)
		return protocol.Reply{Request: req}
	}
	owner, n := d.attempt.Owner(), d.s.nodes[req.Node]
	limit, _ := ctx.Deadline()
	reply := protocol.Reply{Request: req, Sent: time.Now()}
	if req.Op == protocol.OpRelease {
		h := driver.Hold{Name: d.name, Kind: driver.Mutex, Owner: owner, Token: req.Token, TTL: req.TTL, Rest: req.MinHold}
		reply.Err = n.call(func() (err error) {
			reply.Released, err = n.Release(ctx, h)
			return err
		})
		d.s.maybeRetryRelease(n, reply, h)
		return reply
	}
	p := driver.Proposal{
		Name: d.name, Kind: driver.Mutex, Owner: owner, TTL: req.TTL, NotAfter: limit,
		Token: req.Token, Repair: req.Op == protocol.OpRepair,
	}
	if !p.Repair {
		p.Claim = d.claim
	}
	if reason := *n.unfit.Load(); reason != "" {
		reply.Err = unfitError(reason)
		return reply
	}
	reply.Err = n.call(func() error {
		g, err := n.Propose(ctx, p)
		reply.SetOutcome(g.Validity, err)
		if g.Copies || protocol.OutcomeUnknown(err) {
			reply.InFlightUntil = limit
		}
		return err
	})
	if protocol.OutcomeUnknown(reply.Err) && ctx.Err() != nil {
		reply.Err = timeoutError(reply.Err, limit.Sub(reply.Sent), req.TTL)
	}
	return reply
}
