package drivertest

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// proposer returns the wrapped store as a quorum node.
func (f *Faulty) proposer() (driver.Proposer, error) {
	p, ok := f.inner.(driver.Proposer)
	if !ok {
		return nil, fmt.Errorf("%w: %T does not implement driver.Proposer", driver.ErrRefused, f.inner)
	}
	return p, nil
}

// Propose implements [driver.Proposer].
func (f *Faulty) Propose(ctx context.Context, p driver.Proposal) (driver.Grant, error) {
	sent := time.Now()
	c := Call{N: f.nextSeq(), Method: Propose, Name: p.Name, Owner: p.Owner, Request: p.Request}
	g, err := roundTrip(ctx, f, f.record(c), func(ctx context.Context) (driver.Grant, error) {
		node, err := f.proposer()
		if err != nil {
			return driver.Grant{}, err
		}
		return node.Propose(ctx, p)
	})
	if err == nil {
		g.Validity.Sent = sent
	}
	return g, err
}

// Standing implements [driver.Proposer].
func (f *Faulty) Standing(ctx context.Context) (driver.Standing, error) {
	return roundTrip(ctx, f, f.record(Call{N: f.nextSeq(), Method: Standing}), func(ctx context.Context) (driver.Standing, error) {
		node, err := f.proposer()
		if err != nil {
			return driver.Standing{}, err
		}
		return node.Standing(ctx)
	})
}

// Quarantine implements [driver.Proposer].
func (f *Faulty) Quarantine(ctx context.Context, run string, due time.Time) error {
	return f.callProposer(ctx, Quarantine, func(ctx context.Context, node driver.Proposer) error {
		return node.Quarantine(ctx, run, due)
	})
}

// Admit implements [driver.Proposer].
func (f *Faulty) Admit(ctx context.Context, run string, floor int64) error {
	return f.callProposer(ctx, Admit, func(ctx context.Context, node driver.Proposer) error {
		return node.Admit(ctx, run, floor)
	})
}

// Withdraw implements [driver.Proposer].
func (f *Faulty) Withdraw(ctx context.Context, name, client string, rank int64) error {
	return f.callProposer(ctx, Withdraw, func(ctx context.Context, node driver.Proposer) error {
		return node.Withdraw(ctx, name, client, rank)
	})
}

func (f *Faulty) callProposer(ctx context.Context, m Method, call func(context.Context, driver.Proposer) error) error {
	_, err := roundTrip(ctx, f, f.record(Call{N: f.nextSeq(), Method: m}), func(ctx context.Context) (struct{}, error) {
		node, err := f.proposer()
		if err != nil {
			return struct{}{}, err
		}
		return struct{}{}, call(ctx, node)
	})
	return err
}
