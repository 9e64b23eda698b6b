//go:build soak && unix

package cases_test

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// frozen are the keys and the channel of a lock, by the parameters of its store.
// CLIENT is the id of a client. Programs of two versions share locks because none
// of these ever changes.
var frozen = []struct {
	parameters, name, lock, counter, channel, clients string
}{
	{"", "job", "job", "{job}:hf:token", "redisson_lock__channel:{job}", "{hf:clients}"},
	{"", "{job}", "{job}", "{job}:hf:token", "redisson_lock__channel:{job}", "{hf:clients}"},
	{"", "a{job}b", "a{job}b", "a{job}b:hf:token", "redisson_lock__channel:a{job}b", "{hf:clients}"},
	{"peers=none", "job", "job", "{job}:hf:token", "{job}:hf:free", "{hf:clients}"},
	{"peers=none", "{job}", "{job}", "{job}:hf:token", "{job}:hf:free", "{hf:clients}"},
	{"tokens=redisson", "job", "job", "redisson_lock_token:{job}", "redisson_lock__channel:{job}", "{hf:clients}"},
	{"tokens=redisson", "{job}", "{job}", "redisson_lock_token:{job}", "redisson_lock__channel:{job}", "{hf:clients}"},
	{"prefix=app:", "job", "app:job", "app:{app:job}:hf:token", "redisson_lock__channel:{app:job}", "app:{hf:clients}"},
	{"prefix=app:", "{job}", "app:{job}", "app:{job}:hf:token", "redisson_lock__channel:app:{job}", "app:{hf:clients}"},
	{"prefix=app:&peers=none", "job", "app:job", "app:{app:job}:hf:token", "app:{app:job}:hf:free", "app:{hf:clients}"},
	{"prefix=app:&tokens=redisson", "job", "app:job", "redisson_lock_token:{app:job}", "redisson_lock__channel:{app:job}", "app:{hf:clients}"},
	{"prefix={app}:", "job", "{app}:job", "{app}:job:hf:token", "redisson_lock__channel:{app}:job", "{app}:{hf:clients}"},
	{"layout=string", "job", "job", "{job}:hf:token", "{job}:hf:free", "{hf:clients}"},
	{"layout=string", "{job}", "{job}", "{job}:hf:token", "{job}:hf:free", "{hf:clients}"},
	{"layout=string", "a{job}b", "a{job}b", "a{job}b:hf:token", "a{job}b:hf:free", "{hf:clients}"},
	{"layout=string&prefix=app:", "job", "app:job", "app:{app:job}:hf:token", "app:{app:job}:hf:free", "app:{hf:clients}"},
	{"layout=string&prefix=app:", "{job}", "app:{job}", "app:{job}:hf:token", "app:{job}:hf:free", "app:{hf:clients}"},
}

// The default prefix is none, and every key and channel is where it was in each
// version before.
func TestB183KeysAreFrozen(t *testing.T) {
	t.Parallel()
	inRealTime(t, "redis", func(w *world) {
		s := &server{Server: redistest.Start(w, redistest.Spec{})}
		for _, x := range frozen {
			a, b := w.opened(s.URL()+"?"+x.parameters), w.opened(s.URL()+"?"+x.parameters)
			l, err := a.Mutex(x.name, nil).Lock(context.Background())
			w.is(err, nil)
			want := []string{x.lock, x.counter, x.clients, x.clients + ":" + a.ID()}
			slices.Sort(want)
			if got := s.keys(); !slices.Equal(got, want) {
				w.Errorf("%q: the keys of %q are %q, want %q", x.parameters, x.name, got, want)
			}
			ctx, cancel := context.WithCancel(context.Background())
			waited := make(chan error, 1)
			go func() {
				_, err := b.Mutex(x.name, nil).Lock(ctx)
				waited <- err
			}()
			w.soon(w.s(8), fmt.Sprintf("%q: a waiter for %q listens to %q", x.parameters, x.name, x.channel), func() bool {
				return s.Do("PUBSUB", "NUMSUB", x.channel).([]any)[1] == int64(1)
			})
			cancel()
			w.is(<-waited, context.Canceled)
			w.is(l.Unlock(), nil)
			w.is(a.Close(context.Background()), nil)
			w.is(b.Close(context.Background()), nil)
			s.Do("FLUSHALL")
		}
	})
}

// A program refuses a folder whose format it does not know, so that it never
// locks beside the other.
func TestB181UnknownFormat(t *testing.T) {
	inFolder(t, "sqlite", func(w *world) {
		w.unlock(w.client().lock("k", nil))
		w.exec("future.sql")
		_, err := w.stranger().Mutex("k", nil).Lock(context.Background())
		w.is(err, holdfast.ErrRefused)
		w.isnt(err, holdfast.ErrHeld)
	})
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
