package sqlstore

import (
	"context"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// tryPermits is like tryIfFirst for a semaphore.
func (s *Store) tryPermits(ctx context.Context, r driver.Request, sent time.Time) (driver.Grant, []Ticket, error) {
	c := &call{Op: Op{
		Name: r.Name, Owner: r.Owner, ID: ticketID(r.Name, r.Owner), TTL: roundUp(r.TTL), Floor: r.Floor, NotAfter: r.NotAfter,
		Permits: r.Permits, Capacity: r.Capacity,
	}}
	a := &admission{abandoned: &c.abandoned}
	c.Extra = a
	if err := s.admissions.do(ctx, c); err != nil {
		return driver.Grant{}, nil, err
	}
	if !c.Applied {
		return driver.Grant{}, a.front, a.refusal
	}
	return s.granted(r, c.Row, 0, sent), nil, nil
}

// undecidedPermits reports whether a request for permits was neither granted nor refused.
func undecidedPermits(op *Op) bool { return !op.Applied && admissionOf(op).refusal == nil }

func (s *Store) admitBatch(ctx context.Context, ops []*Op) error {
	return s.sender.withQueue(ctx, func() error {
		admitted, unsure, err := s.decide(ctx, ops)
		if err != nil {
			return beforeRequest(err)
		}
		if len(admitted) > 0 {
			if err := s.backend.GrantPermits(ctx, s.sender.client, admitted); err != nil {
				return err
			}
		}
		unsure = slices.DeleteFunc(unsure, func(op *Op) bool { return op.Applied })
		err = s.findResent(ctx, unsure)
		if err == nil || !slices.ContainsFunc(admitted, func(op *Op) bool { return op.Applied }) {
			return err
		}
		for _, op := range unsure { // The failure must not hide the grants.
			op.Applied, admissionOf(op).refusal = false, nil
		}
		return nil
	})
}

// decide returns the operations that fit, and sets the refusals of the others. It also
// returns those whose owners may have a hold already.
func (s *Store) decide(ctx context.Context, ops []*Op) (admitted, unsure []*Op, err error) {
	semaphores, err := readSemaphores(ctx, s.backend, distinctNames(ops))
	if err != nil {
		return nil, nil, err
	}
	var leftovers []*Op
	for requests := range ByName(ops) {
		m := semaphores[requests[0].Name]
		fitting := m.admit(requests)
		if len(fitting) > 0 && m.isLeftover(fitting[0].Capacity) {
			leftovers = append(leftovers, &Op{Name: requests[0].Name})
		}
		admitted, unsure = append(admitted, fitting...), append(unsure, fitting...)
		for _, op := range requests {
			a := admissionOf(op)
			a.refusal, a.front = nil, m.front
			if len(fitting) > 0 {
				continue // The others are repeated, so that their replies reflect these grants.
			}
			a.refusal = m.conflict(op.Capacity)
			if a.refusal == nil && !m.fits(op.Owner, op.Permits, op.Capacity) {
				a.refusal, unsure = m.busy(op.Owner), append(unsure, op)
			}
		}
	}
	if leftovers != nil {
		err = s.settleBatch(ctx, leftovers)
	}
	return admitted, unsure, err
}

// findResent completes the operations whose owners got their holds from an earlier request.
func (s *Store) findResent(ctx context.Context, ops []*Op) error {
	if len(ops) == 0 {
		return nil
	}
	if err := s.backend.FindShared(ctx, ops); err != nil {
		return beforeRequest(err)
	}
	var held []*Op
	for _, op := range ops {
		if row := op.Row; row.heldBy(op.Owner) {
			op.Token, admissionOf(op).refusal, held = row.Token, nil, append(held, op)
		} else if row.live() { // It was revoked.
			admissionOf(op).refusal = &driver.Busy{Owner: row.Owner, Kind: driver.Permit, Left: row.Left, Seen: observation{at: time.Now()}}
		}
	}
	if held == nil {
		return nil
	}
	return s.backend.RenewShared(ctx, held)
}

// breakPermits is Break with now set, for a hold of permits.
func (s *Store) breakPermits(ctx context.Context, op *Op) (found bool, err error) {
	if err := s.backend.FindShared(ctx, []*Op{op}); err != nil || op.Row.Permits == 0 || op.Row.Token != op.Token {
		return false, err
	}
	err = s.backend.ReleasePermits(ctx, []*Op{op})
	return op.Applied, err
}
