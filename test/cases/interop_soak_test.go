//go:build soak && unix

package cases_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// frozenKeys lists a lock's keys and channel for each set of URL parameters. They
// must never change, or different Holdfast versions would not exclude each other.
var frozenKeys = []struct {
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

// The default prefix is empty, and key and channel names match all earlier versions.
func TestB183KeysAreFrozen(t *testing.T) {
	t.Parallel()
	inRealTime(t, "redis", func(e *env) {
		s := &server{Server: redistest.Start(e, redistest.Spec{})}
		for _, x := range frozenKeys {
			a, b := e.openURL(s.URL()+"?"+x.parameters), e.openURL(s.URL()+"?"+x.parameters)
			l, err := a.Mutex(x.name, nil).Lock(context.Background())
			e.noErr(err)
			want := []string{x.lock, x.counter, x.clients, x.clients + ":" + a.ID()}
			if !strings.Contains(x.parameters, "tokens=redisson") {
				want = append(want, strings.TrimSuffix(x.clients, "{hf:clients}")+"{hf:mark}")
			}
			slices.Sort(want)
			if got := s.keys(); !slices.Equal(got, want) {
				e.Errorf("%q: the keys of %q are %q, want %q", x.parameters, x.name, got, want)
			}
			ctx, cancel := context.WithCancel(context.Background())
			waited := make(chan error, 1)
			go func() {
				_, err := b.Mutex(x.name, nil).Lock(ctx)
				waited <- err
			}()
			e.eventually(e.sec(8), fmt.Sprintf("%q: a waiter for %q subscribes to %q", x.parameters, x.name, x.channel), func() bool {
				return s.Do("PUBSUB", "NUMSUB", x.channel).([]any)[1] == int64(1)
			})
			cancel()
			e.wantErr(<-waited, context.Canceled)
			e.noErr(l.Unlock())
			e.noErr(a.Close(context.Background()))
			e.noErr(b.Close(context.Background()))
			s.Do("FLUSHALL")
		}
	})
}

// The SQLite store rejects a database with an unknown format version, because it
// might not see the locks of the program that wrote it.
func TestB181UnknownFormat(t *testing.T) {
	inSQLite(t, "sqlite", func(e *env) {
		e.unlock(e.client().lock("k", nil))
		e.exec("future.sql")
		_, err := e.coldClient().Mutex("k", nil).Lock(context.Background())
		e.wantErr(err, holdfast.ErrRefused)
		e.wantNotErr(err, holdfast.ErrHeld)
	})
}

// Holdfast and clients of other libraries exclude each other until a release or an
// expiry, and neither releases the other's hold. The peers here imitate those
// libraries; the interop directory tests the real ones.
func TestB185PeersShareLocks(t *testing.T) {
	t.Parallel()
	inRedis(t, "redis", func(e *env) {
		a, p := e.client(), e.peer(52)
		e.must("the peer locks", p.try("k", e.sec(60)))
		a.wantErrHeld("k")
		if h, err := a.Holder(context.Background(), "k"); err != nil || h.Owner != p.owner[:8] {
			e.Errorf("Holder: %+v, %v", h, err)
		}
		waiting := a.startWaiter(context.Background(), "k", e.ttl(60))
		e.must("the peer unlocks", p.unlock("k"))
		l := waiting.acquired(e.sec(2))
		e.must("the peer is excluded", !p.try("k", e.sec(60)) && !p.unlock("k"))
		e.noErr(l.Check())
		e.unlock(l)
		e.must("the peer locks again", p.try("k", e.sec(8)))
		e.unlock(a.startLock(context.Background(), "k", e.ttl(60)).acquired(e.sec(8))) // the peer never releases

		dead := a.lock("dead", e.noRenew(8))
		e.eventually(e.sec(8), "the peer acquires the expired lock", func() bool { return p.try("dead", e.sec(60)) })
		e.wantKeyUnchanged(e.redis.key("dead"), func() { e.wantErr(dead.Unlock(), holdfast.ErrLost) })

		if e.redis.layout == redisstore.HashLayout {
			for range 3 {
				e.must("the peer locks reentrantly", p.try("thrice", e.sec(60)))
			}
			for range 2 {
				e.must("the peer still holds the lock", !p.unlock("thrice"))
				a.wantErrHeld("thrice")
			}
			e.must("the peer's last unlock frees the lock", p.unlock("thrice"))
			l := a.lock("thrice", nil)
			receive := p.subscribe("thrice")
			e.unlock(l)
			if got := receive(); got != "0" {
				e.Errorf("the peer received release message %q, want 0", got)
			}
		}
	})
	inRedis(t, "counter", countWithPeers)
}

// countWithPeers has Holdfast clients and peers increment a counter non-atomically
// under one lock.
func countWithPeers(e *env) {
	const workers = 4
	rounds := scaled(e, 20, 1250)
	ctx, rdb, number := context.Background(), e.peer(0).rdb, e.redis.prefix+"number"
	add := func() {
		n, err := rdb.Get(ctx, number).Int()
		if err != nil && err != redis.Nil {
			e.Error(err)
		}
		if err := rdb.Set(ctx, number, n+1, time.Hour).Err(); err != nil {
			e.Error(err)
		}
	}
	var wg sync.WaitGroup
	clients := []*client{e.client(), e.client()}
	for i := range workers {
		wg.Go(func() {
			for range rounds {
				e.noErr(clients[i%2].Do(ctx, "k", func(context.Context, *holdfast.Lease) error { add(); return nil }))
			}
		})
		p := e.peer(i)
		wg.Go(func() {
			for range rounds {
				for !p.try("k", time.Minute) {
					e.sleep(pollInterval)
				}
				add()
				if !p.unlock("k") {
					e.Error("the peer lost its lock")
				}
			}
		})
	}
	wg.Wait()
	if n, want := e.redis.Do("GET", number), fmt.Sprint(2*workers*rounds); n != want {
		e.Errorf("counted %v, want %s: updates were lost", n, want)
	}
}

// A prefix is an ordinary part of the key. Clients that use the same full key
// exclude each other, however it is split into prefix and name.
func TestB179SameFullKeyExcludes(t *testing.T) {
	t.Parallel()
	inRedis(t, "redis", func(e *env) {
		with, without := *e.redis, *e.redis
		without.prefix = ""
		open := func(s *server) *client { return e.clientFor(e.dial(s, s.addr), &holdfast.Options{}) }
		a, b, p := open(&with), open(&without), e.peer(52)
		short, whole := "k"+with.prefix, with.key("k"+with.prefix)
		e.must("the peer locks", p.try(short, e.sec(60)))
		e.unlock(b.lock(short, nil)) // a different key
		a.wantErrHeld(short)
		b.wantErrHeld(whole)
		h, err := a.Holder(e.Context(), short)
		e.must("Holder reports the full key", err == nil && h.Name == short && h.Key == whole)
		e.must("the peer unlocks", p.unlock(short))
		l := a.lock(short, nil)
		b.wantErrHeld(whole)
		e.must("the peer is excluded", !p.try(short, e.sec(60)))
		e.unlock(l)
		l = b.lock(whole, nil)
		a.wantErrHeld(short)
		e.must("the peer is excluded", !p.try(short, e.sec(60)))
		e.unlock(l)
	})
}

// subscribe subscribes to a lock's release channel, as Redisson does. The returned
// function waits for the next message.
func (p *peer) subscribe(name string) (receive func() string) {
	ctx, cancel := context.WithTimeout(context.Background(), p.env.sec(8)+p.env.slack)
	p.env.Cleanup(cancel)
	sub := p.rdb.Subscribe(ctx, p.env.redis.channel(name))
	p.env.Cleanup(func() { _ = sub.Close() })
	if _, err := sub.Receive(ctx); err != nil { // wait for the confirmation
		p.env.Fatal(err)
	}
	return func() string {
		m, err := sub.ReceiveMessage(ctx)
		if err != nil {
			p.env.Fatal(err)
		}
		return m.Payload
	}
}
