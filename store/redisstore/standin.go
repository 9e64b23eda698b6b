package redisstore

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/standin"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// watchInterval is just over the time for which a reply confirms a server.
const watchInterval = 1100 * time.Millisecond

func (s *Store) startKeeper() {
	s.keeper = standin.New(standin.Config{
		Tasks: s.tasks, Interval: watchInterval, Locate: s.locate, BeforeRound: s.listeners.update,
		OnLost: func(h driver.Hold, _ error) { s.emitLost(h) },
	})
	s.listeners.subscriber, s.listeners.keeper, s.listeners.topics = s.subscriber, s.keeper, make(map[string]*pubsub.Topic)
}

// keep passes a grant to the keeper.
func (s *Store) keep(n *transport.Node, l *transport.Life, r driver.Request, g driver.Grant) {
	s.keeper.Granted(server{s, n}, lifeStatus(l).Life, r, g)
}

func (s *Store) locate(name string) (standin.Server, error) {
	n, err := s.transport.Route(s.tasks.Context(), s.keys.Lock(name), transport.NeedAddress)
	return server{s, n}, err
}

// heldLife implements transport.Config.HeldLife.
func (s *Store) heldLife(n *transport.Node) string {
	for life, name := range s.keeper.Lives(0) {
		if at, err := s.locate(name); err == nil && at == (server{s, n}) {
			return life.ID
		}
	}
	return ""
}

// watchServers is called regularly while the client holds or waits.
func (s *Store) watchServers() {
	s.keeper.Check()
	if len(s.keeper.Lives(0)) == 0 { // otherwise the keeper watches the master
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
	cause := "Redis has just started, failed over or been flushed, and grants no lock for " + transport.RestartPause.String() + " so that holders can return"
	return lockerr.Recovery{ID: l.ID, End: l.PauseEnd, Cause: cause}.Refusal("wait longer, or in tests set " + off)
}

// server implements standin.Server for one node.
type server struct {
	*Store
	node *transport.Node
}

func lifeStatus(l *transport.Life) standin.Status {
	return standin.Status{ID: l.ID, Channel: l.Channel, Opens: l.PauseEnd}
}

func (s server) Patience() time.Duration { return 2 * s.node.Patience() }

func (s server) Watch(ctx context.Context, w standin.Watch) (standin.Status, error) {
	ctx, cancel := context.WithTimeout(transport.Urgent(ctx), max(task.Timeout, 2*s.Patience()))
	defer cancel()
	if w.Beside && s.transport.IsCluster() { // Another node may have taken over.
		s.tasks.Go(func() {
			s.transport.ReloadMasters(s.tasks.Context())
			s.keeper.Check()
		})
	}
	l, err := s.transport.CheckLife(ctx, s.node, s.keys.Lock(w.Name), w.Force)
	if err != nil {
		return standin.Status{}, err
	}
	return lifeStatus(l), nil
}

func (s server) Prolong(ctx context.Context, _ string) (standin.Status, error) {
	l, err := s.transport.Prolong(transport.Urgent(ctx), s.node)
	if err != nil {
		return standin.Status{}, err
	}
	return lifeStatus(l), nil
}

// Renew makes its holds those of an own check; see isOwnCheck.
func (s server) Renew(ctx context.Context, holds []driver.Hold, done func(int, driver.Validity, error)) {
	for i := range holds {
		holds[i].Token, holds[i].Proof = 0, s.registry.Find(holds[i].Owner)
	}
	s.Store.Renew(transport.Urgent(ctx), holds, done)
}

// Place relies on the transport to combine the requests.
func (s server) Place(ctx context.Context, l standin.Life, standIns []standin.StandIn, done func(int, error)) {
	var wg sync.WaitGroup
	for i, r := range standIns {
		wg.Go(func() { done(i, s.place(transport.Urgent(ctx), l, r)) })
	}
	wg.Wait()
}

func (s server) place(ctx context.Context, in standin.Life, r standin.StandIn) error {
	n, l := s.node, s.node.LatestLife()
	if l.ID != in.ID {
		return transport.ErrMasterChanged
	}
	op, sent := s.acquireOp(n, s.keys.All(r.Name), r.Request, l), time.Now()
	op.StandsIn, op.Ticket = true, "^"+r.Lost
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
		return lateError(r.NotAfter, reply.Time)
	}
	return nil
}
