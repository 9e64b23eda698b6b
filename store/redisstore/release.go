package redisstore

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/queue"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/registry"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// Release implements driver.Store.
func (s *Store) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	keys := s.keys.All(h.Name)
	detached := s.registry.MayBeDetached(h)
	s.keeper.Retire(h.Owner)
	r, err := s.release(ctx, keys, h, detached)
	var standIn driver.Released
	if err == nil {
		err = s.keeper.Released(ctx, h.Owner, func(owner string) (err error) {
			standIn, err = s.release(ctx, keys, driver.Hold{Name: h.Name, Kind: h.Kind, Owner: owner, TTL: h.TTL, Rest: h.Rest}, false)
			return err
		})
	}
	if (r.Freed || standIn.Freed) && h.Rest == 0 && h.Kind != driver.Permit {
		s.wakePeers(ctx, keys.Lock)
	}
	if r.Freed && h.Rest == 0 && detached {
		s.registry.DetachedEnded(ctx, h.Owner)
	}
	return r, err
}

// passedToTicket is the result of a release that has notified only the first ticket.
const passedToTicket = -2

// release runs the release script. It sets Released.Token only if the hold was not
// found, the one case in which the engine needs it.
func (s *Store) release(ctx context.Context, keys keyspace.LockKeys, h driver.Hold, detached bool) (driver.Released, error) {
	expires := s.registry.Released(h.Owner, h.Rest)
	own, channel := registry.HoldOf(h), keys.Channel
	s.queue.Cancel(h.Owner)
	subscribed, member := s.subscriber.MayBeSubscribed(channel)
	n, err := s.transport.Route(ctx, keys.Lock, transport.NeedClock)
	if err != nil {
		return driver.Released{}, err
	}
	op := transport.Op{LockKeys: keys, Code: "r", Owner: h.Owner, Millis: script.Millis(h.Rest), Publish: string(s.publishMode())}
	switch {
	case h.Rest > 0:
	case detached: // Only the waiters can tell that a second release of the handle is no evidence.
		op.Millis = -int64(queue.TellAll)
	default:
		op.Millis = -int64(s.queue.HeadStart(own.AwaitedAt()))
	}
	now := time.Now()
	if op.Shared = s.sharedScripts(h.Kind) != nil; op.Shared {
		op.Code = releaseCode(h.Kind)
	} else if h.TTL > script.LongTTL || expires.Sub(now) > script.LongTTL { // Extend does not change h.TTL
		op.Code = "t"
	}
	own.AddDoubt() // The reaper and Unlock may send their releases at once.
	reply, err := s.sendRelease(ctx, n, &op)
	if err != nil {
		if neverRan(err) {
			own.RemoveDoubt()
		}
		return driver.Released{}, err
	}
	if cause := s.takeDataError(&reply); cause != nil && h.Token != 0 {
		return driver.Released{Waiters: -1, Unqueued: -1, Cause: cause}, nil
	}
	var r driver.Released
	token, notFound := reply.Field(0).(string)
	if r.Freed = !notFound; r.Freed {
		if reply.Importing && s.publishMode().UsesSharded() {
			s.publishOnOldNode(ctx, n, channel)
		}
		if !subscribed && reply.Int(0) > 0 { // this client may have subscribed during the request
			subscribed, member = s.subscriber.MayBeSubscribed(channel)
		}
		r.Waiters = s.otherWaiters(reply.Int(0), subscribed)
		if reply.Len() > 1 {
			r.Unqueued = s.otherWaiters(max(reply.Int(1), 0), subscribed && !member)
		} else if reply.Int(0) != passedToTicket { // otherwise the queue gives the turns
			r.Unqueued = r.Waiters
		}
		if r.Waiters > 0 {
			r.Turns = s.subscriber.CountReleases(channel)
		}
	} else {
		r.Waiters = s.otherWaiters(0, false)
		r.Token, _ = strconv.ParseInt(token, 10, 64) // 0 if the counter is missing or corrupt
	}
	switch {
	case r.Freed && reply.Len() > 2:
		s.leaveTrace(ctx, n, h, allWaiters)
	case notFound && !reply.Resent:
		own.RemoveDoubt()
		if r.Token != h.Token {
			s.leaveTrace(ctx, n, h, s.audienceOf(own))
		}
		if r.Token >= h.Token { // The hold may have ended before any loss of data.
			own.AddDoubt()
		}
	}
	if err := reply.Err(); err != nil || r.Freed || !reply.Resent || h.Token == 0 {
		return r, err
	}
	// An earlier copy of the request may have released the hold. If the counter still has
	// the hold's token, no client that uses tokens has acquired the lock since. That proves
	// nothing for a detached hold, which keeps its token when another client adopts it.
	if detached || r.Token != h.Token {
		return driver.Released{}, errResent
	}
	return driver.Released{Freed: true, Waiters: -1, Unqueued: -1}, nil
}

// neverRan reports whether err shows that the server has not run a request, and never will.
func neverRan(err error) bool {
	return !errors.Is(err, driver.ErrUnknown) && (errors.Is(err, driver.ErrUnavailable) || errors.Is(err, driver.ErrRefused))
}

// sendRelease retries op while the cluster is unstable, until ctx ends. Unlock makes only
// one attempt, which should not fail because a slot is moving.
func (s *Store) sendRelease(ctx context.Context, n *transport.Node, op *transport.Op) (script.Reply, error) {
	for delay := 10 * time.Millisecond; ; delay = min(2*delay, 200*time.Millisecond) {
		reply, err := s.transport.Release(ctx, n, op)
		if !transport.IsClusterUnstable(err) {
			return reply, err
		}
		if s.tasks.Sleep(ctx, task.Jitter(delay)) != nil {
			return script.Reply{}, err
		}
	}
}

// publishMode returns how releases are published. Like Redisson, the store prefers
// sharded pub/sub in a cluster. Clients with different modes miss each other's messages.
func (s *Store) publishMode() pubsub.Mode {
	switch {
	case !s.transport.ShardedPubSub():
		return pubsub.Global
	case s.options.Publish == PublishBoth, s.transport.HidesServers():
		return pubsub.Both
	}
	return pubsub.Sharded
}

// subscribeMode returns how waiters subscribe. A sharded subscription needs a connection
// to the lock's node.
func (s *Store) subscribeMode() pubsub.Mode {
	if s.transport.HidesServers() {
		return pubsub.Global
	}
	return s.publishMode()
}

// publishOnOldNode repeats a release message on the node that a slot is leaving. Waiters
// stay subscribed there until the move ends. If the message is lost, they retry then.
func (s *Store) publishOnOldNode(ctx context.Context, n *transport.Node, channel string) {
	_, _ = s.transport.Do(ctx, func(ctx context.Context) (any, error) {
		return n.Client().SPublish(ctx, channel, "0").Result()
	})
}

// otherWaiters derives the number of other waiting clients from the number of receivers
// of a release message. It returns -1 if that is unknown.
func (s *Store) otherWaiters(receivers int64, includesSelf bool) int {
	if receivers < 0 || s.peersMayPoll() || s.subscriber.Unsupported() || s.transport.MayMissMessages() {
		return -1
	}
	if includesSelf {
		receivers--
	}
	return int(max(receivers, 0))
}
