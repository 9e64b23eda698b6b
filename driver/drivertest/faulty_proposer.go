package drivertest

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// Propose implements [driver.Proposer].
func (f *Faulty) Propose(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
	sent := time.Now()
	c := Call{Method: Propose, Name: p.Name, Owner: p.Owner, Request: p.Request}
	g, err := forward(ctx, f, c, func(ctx context.Context, s driver.Proposer) (driver.Grant, error) {
		return s.Propose(ctx, p)
	})
	if err == nil {
		g.Validity.Sent = sent
	}
	return g, err
}

// Standing implements [driver.Proposer].
func (f *Faulty) Standing(ctx context.Context) (driver.Standing, error) {
	return forward(ctx, f, Call{Method: Standing}, func(ctx context.Context, s driver.Proposer) (driver.Standing, error) {
		return s.Standing(ctx)
	})
}

// Quarantine implements [driver.Proposer].
func (f *Faulty) Quarantine(ctx context.Context, run string, due time.Time) error {
	return forwardVoid(ctx, f, Call{Method: Quarantine}, func(ctx context.Context, s driver.Proposer) error {
		return s.Quarantine(ctx, run, due)
	})
}

// Admit implements [driver.Proposer].
func (f *Faulty) Admit(ctx context.Context, run string, floor int64) error {
	return forwardVoid(ctx, f, Call{Method: Admit}, func(ctx context.Context, s driver.Proposer) error {
		return s.Admit(ctx, run, floor)
	})
}

// Withdraw implements [driver.Proposer].
func (f *Faulty) Withdraw(ctx context.Context, name, client string, rank int64) error {
	return forwardVoid(ctx, f, Call{Method: Withdraw}, func(ctx context.Context, s driver.Proposer) error {
		return s.Withdraw(ctx, name, client, rank)
	})
}
