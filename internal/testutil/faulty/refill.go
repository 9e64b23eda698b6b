package faulty

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Faulty has no method for a refill, so one crosses the network as a Try with this Request.After.
var refillMark = new(driver.Busy)

type refiller struct{ net *drivertest.Faulty }

func (c refiller) Refill(ctx context.Context, r driver.Request) (first, last int64, err error) {
	r.After = refillMark
	g, err := c.net.Try(ctx, r)
	return g.First, g.Last, err
}

// A refillServer turns a marked Try into a refill again.
type refillServer struct {
	*drivertest.Faulty // only forwards the store's optional interfaces
	store              driver.Store
}

func newRefillServer(s driver.Store) refillServer {
	f := drivertest.NewFaulty(s)
	f.Plan(func(drivertest.Call) drivertest.Fault {
		f.Forget() // Its log would look like a leak.
		return drivertest.Fault{}
	})
	return refillServer{f, s}
}

func (s refillServer) Try(ctx context.Context, r driver.Request) (g driver.Grant, err error) {
	if r.After != refillMark {
		return s.store.Try(ctx, r)
	}
	r.After = nil
	refill := s.imitate
	if own, ok := s.store.(driver.Refiller); ok {
		refill = own.Refill
	}
	g.First, g.Last, err = refill(ctx, r)
	return g, err
}

// imitate refills a hold in a memory store, where its owner's proposal raises its token.
func (s refillServer) imitate(ctx context.Context, r driver.Request) (first, last int64, err error) {
	holds, err := s.Inspect(ctx, r.Name)
	if err != nil {
		return 0, 0, err
	}
	if len(holds) != 1 || holds[0].Owner != r.Owner || holds[0].Revoked {
		return 0, 0, driver.ErrGone
	}
	first = max(holds[0].Token, r.Floor) + 100 // Blocks need not be adjacent.
	last = first + int64(r.Block) - 1
	r.TTL = time.Millisecond // A refill must not prolong the hold.
	_, err = s.Propose(ctx, driver.Proposal{Request: r, Token: last})
	return first, last, err
}
