package redisstore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// watchServers is called regularly while the client holds or waits.
func (s *Store) watchServers(holding bool) {
	s.keeper.Check()
	if !holding { // otherwise the keeper watches the master
		s.transport.WatchMaster()
	}
	if s.witness != nil {
		s.endUnwitnessed()
	}
}

// pauseError returns the refusal of an acquire during the pause of l.
func (s *Store) pauseError(r driver.Request, l *transport.Life) error {
	s.queue.Keep(r.Owner, l.PauseEnd)
	off := "restart_pause=off"
	if s.source == rediserr.FromClient {
		off = "Options.NoRestartPause"
	}
	return lockerr.Recovery{ID: l.ID, End: l.PauseEnd}.Refusal("Redis has just started, failed over or been flushed, " +
		"and grants no lock for " + transport.RestartPause.String() + " so that holders can return; wait longer, or in tests set " + off)
}

// releaseStandIn follows the release of h. It reports whether there was a stand-in to free.
func (s *Store) releaseStandIn(ctx context.Context, keys keyspace.LockKeys, h driver.Hold) (freed bool, err error) {
	owner, err := registry.HoldOf(h).StandIn().End(ctx)
	if owner == "" {
		return false, err
	}
	r, err := s.release(ctx, keys, driver.Hold{Name: h.Name, Kind: h.Kind, Owner: owner, TTL: h.TTL, Rest: h.Rest}, false)
	return r.Freed, err
}

// standInServer implements standin.Server.
type standInServer struct{ *Store }

func (s standInServer) Locate(ctx context.Context, name string) (*transport.Node, error) {
	return s.transport.Route(ctx, s.keys.Lock(name), transport.NeedAddress)
}

func (s standInServer) Relocate(ctx context.Context) { s.transport.ReloadMasters(ctx) }

func (s standInServer) CheckLife(ctx context.Context, n *transport.Node, name string, force bool) (*transport.Life, error) {
	return s.transport.CheckLife(ctx, n, s.keys.Lock(name), force)
}

func (s standInServer) Place(ctx context.Context, n *transport.Node, l *transport.Life, r driver.Request, lost string) error {
	op, sent := s.acquireOp(n, s.keys.All(r.Name), r, l), time.Now()
	op.StandsIn, op.Ticket = true, "^"+lost
	reply, err := s.transport.Acquire(ctx, n, &op, nil)
	switch {
	case err != nil:
		n.ResetHandshake(sent)
		return err
	case reply.Resent:
		return errResent
	case reply.Field(0) == "life":
		n.LifeEnded(l)
		return transport.ErrMasterChanged
	case reply.Field(0) == "late":
		n.Clock.Update(reply.Time)
		return lateError(r.NotAfter, &reply)
	}
	return nil
}
