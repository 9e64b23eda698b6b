package redisstore

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/witness"
)

// tryWitnessed is Try with Sentinel. The search for a witness runs beside the acquire, and so adds no
// round trip to it.
func (s *Store) tryWitnessed(ctx context.Context, r driver.Request) (driver.Grant, error) {
	// A handshake may find a witness too.
	if _, err := s.transport.Route(ctx, s.keys.Lock(r.Name), transport.NeedHandshake); err != nil {
		return driver.Grant{}, err
	}
	check := s.witness.Begin(ctx)
	g, err := s.try(ctx, r)
	if err != nil {
		return g, err
	}
	if err := check.Wait(ctx); err != nil {
		s.registry.Released(r.Owner, 0)
		return driver.Grant{}, err
	}
	return g, nil
}

// witnessRenewal begins the check that a renewal of holds needs, or returns nil.
func (s *Store) witnessRenewal(ctx context.Context, holds []driver.Hold) *witness.Check {
	if s.witness == nil || isOwnCheck(holds) {
		return nil
	}
	return s.witness.Begin(ctx)
}

// endUnwitnessed ends the leases that rest on a write from after the master was cut off. It takes
// seconds to notice that, and in those a grant or a renewal still succeeds.
func (s *Store) endUnwitnessed() {
	until, isolated := s.witness.Until()
	found, overdue := s.registry.WrittenAfter(until)
	if found {
		s.witness.Begin(s.tasks.Context())
	}
	if !isolated {
		return
	}
	for _, h := range overdue {
		s.tasks.Go(func() { s.emit(driver.Event{Kind: driver.Lost, Name: h.Name, Owner: h.Owner, Err: errCutOff}) })
	}
}

var errCutOff = errors.New("the master has been cut off from its replicas and the sentinels, so its successor may lack this hold")

func (s *Store) readReplicas(ctx context.Context) ([]serverinfo.Replica, error) {
	n, err := s.transport.Route(ctx, s.keys.Epoch(), transport.NeedAddress)
	if err != nil {
		return nil, err
	}
	info, err := s.transport.ReplicationInfo(ctx, n)
	return serverinfo.Parse(info).Replicas(), err
}
