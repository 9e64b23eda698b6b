//go:build unix

package cases_test

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore"
)

// peer is a client of another library, which speaks to Redis itself: in the string
// layout that of the Redis documentation, in the hash layout Redisson.
type peer struct {
	w     *world
	rdb   *redis.Client
	owner string
}

// peer returns one that others do not take for themselves.
func (w *world) peer(n int) *peer {
	p := &peer{w: w, rdb: redis.NewClient(&redis.Options{Addr: w.redis.Addr()}), owner: fmt.Sprintf("285475da-9152-4c83-822a-67ee2f116a79:%d", n)}
	w.Cleanup(func() { _ = p.rdb.Close() })
	return p
}

// eval runs one of testdata. Its reply is nil if the script's was.
func (p *peer) eval(file string, keys []string, args ...any) any {
	reply, err := p.rdb.Eval(context.Background(), p.w.statement(file), keys, args...).Result()
	if err != nil && err != redis.Nil {
		p.w.Error(err)
	}
	return reply
}

// try takes a lock if it is free.
func (p *peer) try(name string, ttl time.Duration) bool {
	key := p.w.redis.key(name)
	if p.w.redis.layout == redisstore.HashLayout {
		return p.eval("redisson_lock.lua", []string{key}, ttl.Milliseconds(), p.owner) == nil
	}
	// go-redis would send whole seconds as EX.
	reply, err := p.rdb.Do(context.Background(), "SET", key, p.owner, "NX", "PX", ttl.Milliseconds()).Result()
	if err != nil && err != redis.Nil {
		p.w.Error(err)
	}
	return reply == "OK"
}

// unlock reports whether the lock was this peer's and is free now.
func (p *peer) unlock(name string) bool {
	key := p.w.redis.key(name)
	if p.w.redis.layout == redisstore.HashLayout {
		return p.eval("redisson_unlock.lua", []string{key, p.w.redis.channel(name)}, p.owner, 30_000) == int64(1)
	}
	return p.eval("plain_unlock.lua", []string{key}, p.owner) == int64(1)
}

// must fails the case unless what was tried succeeded.
func (w *world) must(what string, ok bool) {
	w.Helper()
	if !ok {
		w.Fatalf("not so: %s", what)
	}
}
