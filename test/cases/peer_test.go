//go:build unix

package cases_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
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

// listen waits for the release of a lock, as Redisson does, from when it returns
// on; told returns what was said.
func (p *peer) listen(name string) (told func() string) {
	ctx, cancel := context.WithTimeout(context.Background(), p.w.s(8)+p.w.slack)
	p.w.Cleanup(cancel)
	sub := p.rdb.Subscribe(ctx, p.w.redis.channel(name))
	p.w.Cleanup(func() { _ = sub.Close() })
	if _, err := sub.Receive(ctx); err != nil { // that it listens
		p.w.Fatal(err)
	}
	return func() string {
		m, err := sub.ReceiveMessage(ctx)
		if err != nil {
			p.w.Fatal(err)
		}
		return m.Payload
	}
}

// must fails the case unless what was tried succeeded.
func (w *world) must(what string, ok bool) {
	w.Helper()
	if !ok {
		w.Fatalf("not so: %s", what)
	}
}

// Clients of other libraries keep us out and are kept out, wait for us and are
// waited for, until a release or the TTL, and nobody releases for another. These
// speak as the libraries do; folder interop has the libraries themselves.
func TestB185PeersShareLocks(t *testing.T) {
	t.Parallel()
	inRedis(t, "redis", func(w *world) {
		a, p := w.client(), w.peer(52)
		w.must("the peer locks", p.try("k", w.s(60)))
		a.refused("k")
		if h, err := a.Holder(context.Background(), "k"); err != nil || h.Owner != p.owner[:8] {
			w.Errorf("Holder: %+v, %v", h, err)
		}
		waiting := a.queue(context.Background(), "k", w.ttl(60))
		w.must("the peer unlocks", p.unlock("k"))
		l := waiting.gets(w.s(2))
		w.must("the peer is kept out", !p.try("k", w.s(60)) && !p.unlock("k"))
		w.is(l.Check(), nil)
		w.unlock(l)
		w.must("the peer locks again", p.try("k", w.s(8)))
		w.unlock(a.begin(context.Background(), "k", w.ttl(60)).gets(w.s(8))) // the peer died

		dead := a.lock("dead", w.fixed(8))
		w.soon(w.s(8), "the TTL lets the peer in", func() bool { return p.try("dead", w.s(60)) })
		w.stays(w.redis.key("dead"), func() { w.is(dead.Unlock(), holdfast.ErrLost) })

		if w.redis.layout == redisstore.HashLayout {
			for range 3 {
				w.must("the peer enters", p.try("thrice", w.s(60)))
			}
			for range 2 {
				w.must("the peer is still inside", !p.unlock("thrice"))
				a.refused("thrice")
			}
			w.must("the peer has left", p.unlock("thrice"))
			l := a.lock("thrice", nil)
			told := p.listen("thrice")
			w.unlock(l)
			if got := told(); got != "0" {
				w.Errorf("the peer was told %q of our release, want 0", got)
			}
		}
	})
	inRedis(t, "counter", countWithPeers)
}

// countWithPeers has our clients and peers add to one number, which each reads
// and writes in two commands.
func countWithPeers(w *world) {
	const workers = 4
	rounds := scaled(w, 20, 1250)
	ctx, rdb, number := context.Background(), w.peer(0).rdb, w.redis.prefix+"number"
	add := func() {
		n, err := rdb.Get(ctx, number).Int()
		if err != nil && err != redis.Nil {
			w.Error(err)
		}
		if err := rdb.Set(ctx, number, n+1, time.Hour).Err(); err != nil {
			w.Error(err)
		}
	}
	var all sync.WaitGroup
	clients := []*client{w.client(), w.client()}
	for i := range workers {
		all.Go(func() {
			for range rounds {
				w.is(clients[i%2].Do(ctx, "k", func(context.Context, *holdfast.Lease) error { add(); return nil }), nil)
			}
		})
		p := w.peer(i)
		all.Go(func() {
			for range rounds {
				for !p.try("k", time.Minute) {
					w.pass(poll)
				}
				add()
				if !p.unlock("k") {
					w.Error("the peer lost its lock")
				}
			}
		})
	}
	all.Wait()
	if n, want := w.redis.Do("GET", number), fmt.Sprint(2*workers*rounds); n != want {
		w.Errorf("counted %v, want %s: updates were lost", n, want)
	}
}

// A prefix that a peer's connection adds is part of the key like any other text:
// who writes the same key excludes it, by prefix or by name.
func TestB179WholeKeysExclude(t *testing.T) {
	t.Parallel()
	inRedis(t, "redis", func(w *world) {
		with, without := *w.redis, *w.redis
		without.prefix = ""
		open := func(s *server) *client { return w.over(w.dial(s, s.addr), &holdfast.Options{}) }
		a, b, p := open(&with), open(&without), w.peer(52)
		short, whole := "k"+with.prefix, with.key("k"+with.prefix)
		w.must("the peer locks", p.try(short, w.s(60)))
		w.unlock(b.lock(short, nil)) // another key
		a.refused(short)
		b.refused(whole)
		h, err := a.Holder(w.Context(), short)
		w.must("an operator is shown the whole key", err == nil && h.Name == short && h.Key == whole)
		w.must("the peer unlocks", p.unlock(short))
		l := a.lock(short, nil)
		b.refused(whole)
		w.must("the peer is kept out", !p.try(short, w.s(60)))
		w.unlock(l)
		l = b.lock(whole, nil)
		a.refused(short)
		w.must("the peer is kept out", !p.try(short, w.s(60)))
		w.unlock(l)
	})
}
