package main

import (
	"context"
	"encoding"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// replay is the baseline for Holdfast's client overhead. It records the requests of
// one lock cycle and resends them with go-redis for other lock names and owner IDs.
type replay struct {
	rdb              *redis.Client
	acquire, release []any
	name, owner      string // values to replace in the recorded requests
}

func openReplay(ctx context.Context, s settings) (locker, error) {
	seen := &recorder{}
	rdb := redis.NewClient(&redis.Options{Addr: s.Addr, ContextTimeoutEnabled: true})
	rdb.AddHook(seen)
	defer rdb.Close()
	// The requests carry a deadline, which must outlast the replay.
	c, err := redisstore.New(rdb, &redisstore.Options{Client: holdfast.Options{Timeout: time.Hour}})
	if err != nil {
		return nil, err
	}
	defer c.Close(ctx)
	m := c.Mutex("bench:template", &holdfast.MutexOptions{TTL: 24 * time.Hour})
	for range 2 { // a client's first lock sends extra requests
		seen.requests = nil
		lease, err := m.Lock(ctx)
		if err != nil {
			return nil, err
		}
		if err := lease.Unlock(); err != nil {
			return nil, err
		}
	}
	if len(seen.requests) != 2 {
		return nil, fmt.Errorf("holdfast sent %d requests for lock and unlock, want 2: %v", len(seen.requests), seen.requests)
	}
	r := &replay{rdb: redis.NewClient(&redis.Options{Addr: s.Addr}), name: m.Name()}
	for i, request := range []*[]any{&r.acquire, &r.release} {
		if *request, err = marshalArgs(seen.requests[i]); err != nil {
			return nil, err
		}
	}
	r.owner, err = findOwner(r.acquire, c.ID())
	return r, err
}

// marshalArgs returns a copy of request with each BinaryMarshaler replaced by its encoding.
func marshalArgs(request []any) ([]any, error) {
	plain := slices.Clone(request)
	for i, arg := range plain {
		if m, ok := arg.(encoding.BinaryMarshaler); ok {
			text, err := m.MarshalBinary()
			if err != nil {
				return nil, err
			}
			plain[i] = string(text)
		}
	}
	return plain, nil
}

// findOwner returns the request's owner ID, which starts with the client ID.
func findOwner(request []any, client string) (string, error) {
	for _, arg := range request {
		if s, ok := arg.(string); ok && strings.HasPrefix(s, client) {
			return s, nil
		}
	}
	return "", fmt.Errorf("no owner of client %s in %v", client, request)
}

func (r *replay) Lock(ctx context.Context, name string) (func() error, error) {
	client, _, _ := strings.Cut(r.owner, ":")
	owner := client + ":" + strconv.FormatInt(rand.Int64(), 10)
	reply, err := r.send(ctx, r.acquire, name, owner)
	if err != nil {
		return nil, err
	}
	if text, _ := reply.(string); !strings.HasPrefix(text, "ok ") {
		return nil, fmt.Errorf("%w: script returned %v", errHeld, reply)
	}
	return func() error {
		reply, err := r.send(ctx, r.release, name, owner)
		if _, ok := reply.(int64); err == nil && !ok {
			err = fmt.Errorf("%w: script returned %v", errLost, reply)
		}
		return err
	}, nil
}

// send sends a request for another name and owner.
func (r *replay) send(ctx context.Context, request []any, name, owner string) (any, error) {
	args := slices.Clone(request)
	for i, arg := range args {
		switch s, _ := arg.(string); {
		case s == r.owner:
			args[i] = owner
		case strings.Contains(s, r.name):
			args[i] = strings.Replace(s, r.name, name, 1)
		}
	}
	return r.rdb.Do(ctx, args...).Result()
}

func (r *replay) Close() error { return r.rdb.Close() }

// recorder keeps the requests that go-redis sends outside pipelines.
type recorder struct{ requests [][]any }

func (r *recorder) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		r.requests = append(r.requests, cmd.Args())
		return next(ctx, cmd)
	}
}

func (r *recorder) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (r *recorder) DialHook(next redis.DialHook) redis.DialHook { return next }
