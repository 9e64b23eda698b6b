package redisstore

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

var _ driver.Transferer = (*Store)(nil)

// Transfer implements driver.Transferer.
func (s *Store) Transfer(ctx context.Context, t driver.Transfer) (driver.Grant, error) {
	sent, from := time.Now(), t.From
	if from.Kind != driver.Mutex {
		return driver.Grant{}, fmt.Errorf("%w: a hold of kind %s cannot change its owner", driver.ErrRefused, from.Kind)
	}
	// A stand-in would take the new owner for a restored one. If the transfer fails, the hold is released.
	s.keeper.Retire(from.Owner)
	keys := []string{s.keys.Lock(from.Name)}
	n, err := s.transport.Route(ctx, keys[0], transport.NeedHandshake)
	if err != nil {
		return driver.Grant{}, err
	}
	var life *transport.Life // An adoption goes on during the pause, because it needs the hold to be there.
	channel := ""
	if !t.Detached {
		channel = s.keys.Channel(from.Name)
		if life, err = s.transport.Life(ctx, n); err != nil {
			return driver.Grant{}, err
		}
	}
	if s.renewsCounters(n) {
		keys = append(keys, s.keys.Counter(from.Name))
	}
	args := []any{from.Owner, t.To, script.Millis(t.TTL), channel, string(s.publishMode()), n.ShadowSetting(), n.Clock.Now()}
	reply, err := s.transport.Run(ctx, transport.Call{Script: s.scripts.Transfer, Keys: keys, Args: args})
	if err != nil {
		return driver.Grant{}, err
	}
	switch reply.Text(0) {
	case "gone":
		return driver.Grant{}, driver.ErrGone
	case "revoked":
		return driver.Grant{}, driver.ErrRevoked
	}
	ttl := script.TTL(reply.Int(1))
	if err := reply.Err(); err != nil {
		return driver.Grant{}, err
	}
	to := driver.Hold{Name: from.Name, Kind: driver.Mutex, Owner: t.To, Token: from.Token, TTL: t.TTL}
	to.Proof = s.registerTransfer(ctx, t, to, sent, ttl)
	g := driver.Grant{
		Hold: to, First: to.Token, Last: to.Token,
		Validity: driver.Validity{Sent: sent, TTL: ttl, Early: s.transport.EarlyExpiry(n)},
	}
	if s.keeper.Forget(from.Owner); !t.Detached {
		s.keep(n, life, driver.Request{Name: to.Name, Kind: to.Kind, Owner: to.Owner}, g)
	}
	return g, nil
}

// registerTransfer replaces the old hold by the new one in the client registry. It returns the
// Proof of the new one.
func (s *Store) registerTransfer(ctx context.Context, t driver.Transfer, to driver.Hold, sent time.Time, ttl time.Duration) (proof any) {
	wasDetached := s.registry.MayBeDetached(t.From)
	s.registry.Released(t.From.Owner, 0)
	registry.HoldOf(t.From).AddDoubt()
	if t.Detached {
		s.registry.Detached(ctx, to, ttl)
	} else {
		proof = s.registry.Acquired(driver.Request{Name: to.Name, Kind: to.Kind, Owner: to.Owner}, to.Token, sent.Add(ttl), false)
	}
	if wasDetached {
		s.registry.DetachedEnded(ctx, t.From.Owner)
	}
	return proof
}
