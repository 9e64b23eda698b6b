package redisstore

import (
	"context"
	"errors"

	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/store/internal/quorumline"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/pubsub"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// LineBoard is for package quorum, whose waiters stand in a line on one node.
func (s *Store) LineBoard() quorumline.Board {
	return &board{transport: s.transport, subscriber: s.subscriber, keys: s.keys, script: s.scripts.Line}
}

// board implements quorumline.Board with line.lua.
type board struct {
	transport  *transport.Transport
	subscriber *pubsub.Subscriber
	keys       keyspace.Keys
	script     script.Script
}

var errNoCalls = errors.New("the client cannot receive the calls of a line")

func (b *board) Poll(ctx context.Context, e quorumline.Entry) (quorumline.View, error) {
	var status pubsub.Status
	if topic := b.subscriber.Rejoin(b.channel(e)); topic != nil {
		status = b.subscriber.Status(topic)
		b.subscriber.Leave(topic)
	}
	if status.Refused || b.subscriber.Unsupported() || b.transport.MayMissMessages() {
		return quorumline.View{}, errNoCalls
	}
	reply, err := b.run(ctx, e, func(n *transport.Node) any { return n.Clock.At(e.Since) })
	if err != nil {
		return quorumline.View{}, err
	}
	v := quorumline.View{
		Position: int(reply.Int(0)), Length: int(reply.Int(1)), Head: reply.Text(2),
		Holder: keyspace.ParseLockValue(reply.Text(3)).Owner, Seen: status.Cursor,
	}
	if v.Holder != "" {
		v.Left = script.TTL(reply.Int(4))
	}
	return v, reply.Err()
}

func (b *board) Leave(ctx context.Context, e quorumline.Entry, passed bool) error {
	reason := "left"
	if passed {
		reason = "passed"
	}
	_, err := b.run(ctx, e, func(*transport.Node) any { return reason })
	return err
}

func (b *board) run(ctx context.Context, e quorumline.Entry, arg func(*transport.Node) any) (script.Reply, error) {
	lock := b.keys.Lock(e.Name)
	n, err := b.transport.Route(ctx, lock, transport.NeedClock)
	if err != nil {
		return script.Reply{}, err
	}
	call := transport.Call{Script: b.script, Keys: []string{lock, b.keys.Line(e.Name)}, Args: []any{e.Owner, arg(n)}}
	return b.transport.RunBatched(ctx, n, &call, nil)
}

func (b *board) Listen(e quorumline.Entry, v quorumline.View, call func()) (stop func()) {
	topic, ok := b.subscriber.Join(b.channel(e), pubsub.Global)
	if !ok {
		call()
		return func() {}
	}
	cursor, _ := v.Seen.(uint64)
	// Any change counts. That includes a lost subscription, which is the first sign of a failed node.
	element := b.subscriber.Watch(topic, pubsub.WatcherFunc(func(s pubsub.Status) {
		if s.Cursor != cursor || s.Refused || s.Closed {
			call()
		}
	}))
	return func() {
		b.subscriber.Unwatch(topic, element)
		b.subscriber.Leave(topic)
	}
}

// channel returns the channel on which the line calls e.
func (b *board) channel(e quorumline.Entry) string {
	return b.keys.Line(e.Name) + ":" + ownerid.Client(e.Owner)
}
