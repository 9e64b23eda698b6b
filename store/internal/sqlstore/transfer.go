package sqlstore

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// detachedPrefix starts the client's description in the row of a detached hold. No hold
// depends on its client, so only Inspect needs it.
const detachedPrefix = "detached=true&"

// Transfer implements driver.Transferer.
func (s *Store) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	sent := time.Now()
	if t.From.Kind != driver.Mutex {
		return driver.Grant{}, fmt.Errorf("%w: a %v lock cannot change its owner", driver.ErrRefused, t.From.Kind)
	}
	lower := s.signals.remove(t.From.Name, t.From.Owner)
	defer lower(false)
	client := s.sender.client
	if t.Detached {
		client = detachedPrefix + client
	}
	st := s.sender.update(func(ctx context.Context, ops []*Op) error { return s.backend.Transfer(ctx, client, ops[0], t.To) })
	// A duplicate may apply between the write and the read of the row.
	st.repeat = func(op *Op) bool { return !op.Applied && op.Row.heldBy(t.To) }
	c := &call{Op: Op{Name: t.From.Name, Owner: t.From.Owner, TTL: roundUp(t.TTL)}}
	var err error
	s.sender.send(ctx, st, []*call{c}, false, func(_ *call, e error) { err = e })
	if err != nil {
		return driver.Grant{}, err
	}
	if !c.Applied {
		if c.Row.Owner == t.To {
			c.Owner = t.To
		}
		return driver.Grant{}, loss(&c.Op)
	}
	g := s.granted(driver.Request{Name: t.From.Name, Kind: driver.Mutex, Owner: t.To, TTL: t.TTL}, c.Row, 0, sent)
	if s.scarcity.holds.remove(c.Name, t.From.Owner); t.Detached {
		s.scarcity.holds.remove(c.Name, t.To)
	}
	return g, nil
}
