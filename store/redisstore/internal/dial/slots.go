package dial

import (
	"context"
	"errors"
	"os"
	"sync"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// A slotLoader changes how go-redis loads a cluster's slot map. go-redis runs one load at a time,
// and asks one node at a time: with CLUSTER SHARDS, and with CLUSTER SLOTS if that is refused.
//
// The loader sends only the second, which the documented ACL allows. Until the first map has
// arrived, it passes over a slow seed, whose reply a later load collects.
type slotLoader struct {
	tasks *task.Group // the store's, whose Close would otherwise leave the request to a silent seed behind

	mu       sync.Mutex // guards the fields below
	loaded   bool
	requests map[string]*slotsRequest // by address, until their results are collected
}

type slotsRequest struct {
	cmd  *redis.ClusterSlotsCmd
	done chan struct{} // guards the fields below
	err  error
	at   time.Time
}

var errUseSlots = errors.New("the reply of CLUSTER SLOTS is ready")

// A seedError is a seed's failure to give the first map. go-redis returns that of the first seed.
type seedError struct {
	error
	loader *slotLoader
}

func (e seedError) Unwrap() error { return e.error }

// SeedMayAnswer reports whether a load has failed only for now, because a seed is slow.
func SeedMayAnswer(err error) bool {
	e, ok := errors.AsType[seedError](err)
	if !ok {
		return false
	}
	e.loader.mu.Lock()
	defer e.loader.mu.Unlock()
	return len(e.loader.requests) > 0
}

// fetch requests a node's slots in place of its shards. It always returns an error.
func (l *slotLoader) fetch(ctx context.Context, addr string, send redis.ProcessHook) error {
	r, first := l.request(ctx, addr, send)
	var slow <-chan time.Time
	if first {
		slow = time.After(hosts.Stagger)
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-slow:
		return seedError{os.ErrDeadlineExceeded, l}
	case <-r.done:
	}
	if r.err == nil {
		return errUseSlots
	}
	l.collect(addr)
	if first {
		return seedError{r.err, l}
	}
	return r.err
}

// request starts a request, unless the first map is still missing and there is a recent one.
func (l *slotLoader) request(ctx context.Context, addr string, send redis.ProcessHook) (r *slotsRequest, first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r = l.requests[addr]
	outdated := r != nil && task.IsClosed(r.done) && time.Since(r.at) > DefaultTimeout
	if r == nil || l.loaded || outdated {
		started := &slotsRequest{cmd: redis.NewClusterSlotsCmd(ctx, "cluster", "slots"), done: make(chan struct{})}
		go func() {
			defer close(started.done)
			started.err = l.send(ctx, started.cmd, send)
			started.at = time.Now()
		}()
		r, l.requests[addr] = started, started
	}
	return r, !l.loaded
}

// send outlasts the load that has asked, but not the store. The client's timeouts still apply.
func (l *slotLoader) send(ctx context.Context, cmd redis.Cmder, send redis.ProcessHook) error {
	ctx, leave, err := l.tasks.Enter(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	defer leave()
	return send(ctx, cmd)
}

// collect ends a node's request, and returns it if it has succeeded.
func (l *slotLoader) collect(addr string) *slotsRequest {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := l.requests[addr]
	if r == nil || !task.IsClosed(r.done) {
		return nil
	}
	delete(l.requests, addr)
	if r.err != nil {
		return nil
	}
	l.loaded = true
	clear(l.requests)
	return r
}

// hook connects one node to the loader.
func (l *slotLoader) hook(addr string) Hook {
	return func(ctx context.Context, cmd redis.Cmder, next redis.ProcessHook) error {
		switch cmd := cmd.(type) {
		case *redis.ClusterShardsCmd:
			return l.fetch(ctx, addr, next)
		case *redis.ClusterSlotsCmd:
			if r := l.collect(addr); r != nil {
				cmd.SetVal(r.cmd.Val())
				return nil
			}
		}
		return next(ctx, cmd)
	}
}
