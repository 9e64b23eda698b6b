package redisstore

import (
	"context"
	"fmt"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Downgrade implements driver.Downgrader.
func (s *Store) Downgrade(ctx context.Context, h driver.Hold) error {
	if h.Kind != driver.Read && h.Kind != driver.Write {
		return fmt.Errorf("%w: a hold of kind %s cannot be downgraded", driver.ErrRefused, h.Kind)
	}
	if err := storeutil.CheckKind(&s.profile, driver.Request{Kind: h.Kind}); err != nil {
		return err
	}
	registry.HoldOf(h).AddDoubt() // Other readers may join it.
	keys := s.keys.All(h.Name)
	n, err := s.transport.Route(ctx, keys.Lock, transport.NeedClock)
	if err != nil {
		return err
	}
	reply, err := s.sendRelease(ctx, n, &transport.Op{LockKeys: keys, Shared: true, Code: "D", Owner: h.Owner, Publish: string(s.publishMode())})
	if err != nil {
		return err
	}
	switch reply.Text(0) {
	case "ok":
		s.keeper.Downgraded(h.Owner)
		return nil
	case "gone":
		return driver.ErrGone
	case "revoked":
		return driver.ErrRevoked
	}
	return reply.Unexpected()
}
