package main

import (
	"context"
	"crypto/rand"
	_ "embed"
	"errors"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"
)

//go:embed lua/release_publish.lua
var releasePublishSource string

var releasePublishScript = redis.NewScript(releasePublishSource)

const freeChannel = "bench:free"

// pubsub is the baseline for waiting. It uses one subscription and an in-process queue
// per lock.
type pubsub struct {
	*bare
	sub *redis.PubSub

	mu     sync.Mutex // guards queues
	queues map[string]*waitQueue
}

// waitQueue serializes this process's callers of one lock.
type waitQueue struct {
	turn chan struct{} // full while a caller acquires or holds the lock
	free chan struct{} // signals that the lock was released
}

func openPubsub(ctx context.Context, s settings) (locker, error) {
	p := &pubsub{bare: newBare(s), queues: map[string]*waitQueue{}}
	p.sub = p.rdb.Subscribe(ctx, freeChannel)
	if _, err := p.sub.Receive(ctx); err != nil {
		return nil, err
	}
	go p.listen()
	return p, nil
}

func (p *pubsub) listen() {
	for m := range p.sub.Channel() {
		select {
		case p.queue(m.Payload).free <- struct{}{}:
		default: // a signal is already pending
		}
	}
}

func (p *pubsub) queue(name string) *waitQueue {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := p.queues[name]
	if l == nil {
		l = &waitQueue{make(chan struct{}, 1), make(chan struct{}, 1)}
		p.queues[name] = l
	}
	return l
}

func (p *pubsub) Lock(ctx context.Context, name string) (func() error, error) {
	l, owner := p.queue(name), rand.Text()
	l.turn <- struct{}{}
	select {
	case <-l.free: // discard a stale signal
	default:
	}
	err := p.acquire(ctx, name, owner)
	for ; errors.Is(err, errHeld); err = p.acquire(ctx, name, owner) {
		select {
		case <-l.free:
		case <-time.After(time.Second):
		}
	}
	if err != nil {
		<-l.turn
		return nil, err
	}
	return func() error {
		defer func() { <-l.turn }()
		return releaseError(releasePublishScript.Run(ctx, p.rdb, []string{name}, owner, freeChannel))
	}, nil
}

func (p *pubsub) Close() error { return errors.Join(p.sub.Close(), p.bare.Close()) }
