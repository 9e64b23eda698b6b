//go:build soak && unix

package cases

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore"
)

// peer imitates a client of another lock library: the recipe from the Redis
// documentation in the string layout, and Redisson in the hash layout.
type peer struct {
	env   *env
	rdb   *redis.Client
	owner string
}

// peer returns a peer whose owner ID is derived from n.
func (e *env) peer(n int) *peer {
	p := &peer{env: e, rdb: redis.NewClient(&redis.Options{Addr: e.redis.Addr()}), owner: fmt.Sprintf("285475da-9152-4c83-822a-67ee2f116a79:%d", n)}
	e.Cleanup(func() { _ = p.rdb.Close() })
	return p
}

// eval runs a Lua script from testdata. It returns nil for a nil reply.
func (p *peer) eval(file string, keys []string, args ...any) any {
	reply, err := p.rdb.Eval(context.Background(), p.env.Testdata(file), keys, args...).Result()
	if err != nil && err != redis.Nil {
		p.env.Error(err)
	}
	return reply
}

// try attempts to acquire a lock and reports whether it succeeded.
func (p *peer) try(name string, ttl time.Duration) bool {
	key := p.env.redis.key(name)
	if p.env.redis.layout == redisstore.HashLayout {
		return p.eval("redisson_lock.lua", []string{key}, ttl.Milliseconds(), p.owner) == nil
	}
	// go-redis would send whole seconds as EX.
	reply, err := p.rdb.Do(context.Background(), "SET", key, p.owner, "NX", "PX", ttl.Milliseconds()).Result()
	if err != nil && err != redis.Nil {
		p.env.Error(err)
	}
	return reply == "OK"
}

// unlock releases the peer's hold once and reports whether that freed the lock.
func (p *peer) unlock(name string) bool {
	key := p.env.redis.key(name)
	if p.env.redis.layout == redisstore.HashLayout {
		return p.eval("redisson_unlock.lua", []string{key, p.env.redis.channel(name)}, p.owner, 30_000) == int64(1)
	}
	return p.eval("plain_unlock.lua", []string{key}, p.owner) == int64(1)
}
