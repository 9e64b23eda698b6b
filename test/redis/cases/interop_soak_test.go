//go:build soak && unix

package cases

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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

func TestB145NotALock(t *testing.T) {
	t.Parallel()
	inRedis(t, "data", func(e *env) {
		a := e.Client()
		for _, command := range e.redis.nonLockWrites() {
			key, name := e.redis.key(command[0]), command[0]
			args := []any{command[0], key}
			for _, arg := range command[1:] {
				args = append(args, arg)
			}
			e.redis.Do(args...)
			e.wantKeyUnchanged(key, func() {
				_, err := a.Mutex(name, nil).TryLock(context.Background())
				e.WantErr(err, holdfast.ErrKind)
				e.WantNotErr(err, holdfast.ErrHeld)
				_, err = a.Mutex(name, e.TTLTimeout(30, 2)).Lock(context.Background())
				e.WantErr(err, holdfast.ErrKind)
				if !strings.Contains(fmt.Sprint(err), key) {
					e.Errorf("error does not mention the key: %v", err)
				}
			})
			e.redis.Do("DEL", key)
			l := a.Lock(name, e.TTL(30))
			e.redis.Do("DEL", key)
			e.redis.Do(args...)
			e.wantKeyUnchanged(key, func() { e.WantErr(l.Unlock(), holdfast.ErrLost) })
		}
	})
}

// nonLockWrites returns commands, without their key argument, that store a value
// that is not a lock in the server's layout.
func (s *server) nonLockWrites() [][]string {
	other := words("SET somedata")
	if s.layout == redisstore.StringLayout {
		other = words("HSET f v")
	}
	return [][]string{other, words("RPUSH a b"), words("SADD a b"), words("ZADD 1 a"), words("XADD * a b")}
}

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
			e.NoErr(err)
			want := []string{x.lock, x.counter, x.clients, x.clients + ":" + a.ID(), strings.TrimSuffix(x.clients, "{hf:clients}") + "{hf:epoch}:life"}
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
			e.Eventually(e.Sec(8), fmt.Sprintf("%q: a waiter for %q subscribes to %q", x.parameters, x.name, x.channel), func() bool {
				return s.Do("PUBSUB", "NUMSUB", x.channel).([]any)[1] == int64(1)
			})
			cancel()
			e.WantErr(<-waited, context.Canceled)
			e.NoErr(l.Unlock())
			e.NoErr(a.Close(context.Background()))
			e.NoErr(b.Close(context.Background()))
			s.Do("FLUSHALL")
		}
	})
}

// Holdfast and clients of other libraries exclude each other until a release or an
// expiry, and neither releases the other's hold. The peers here imitate those
// libraries; the interop directory tests the real ones.
func TestB185PeersShareLocks(t *testing.T) {
	t.Parallel()
	inRedis(t, "redis", func(e *env) {
		a, p := e.Client(), e.peer(52)
		e.Must("the peer locks", p.try("k", e.Sec(60)))
		a.WantErrHeld("k")
		if h, err := a.Holder(context.Background(), "k"); err != nil || h.Owner != p.owner[:8] {
			e.Errorf("Holder: %+v, %v", h, err)
		}
		waiting := a.StartWaiter(context.Background(), "k", e.TTL(60))
		e.Must("the peer unlocks", p.unlock("k"))
		l := waiting.Acquired(e.Sec(2))
		e.Must("the peer is excluded", !p.try("k", e.Sec(60)) && !p.unlock("k"))
		e.NoErr(l.Check())
		e.Unlock(l)
		e.Must("the peer locks again", p.try("k", e.Sec(8)))
		e.Unlock(a.StartLock(context.Background(), "k", e.TTL(60)).Acquired(e.Sec(8))) // the peer never releases

		dead := a.Lock("dead", e.NoRenew(8))
		e.Eventually(e.Sec(8), "the peer acquires the expired lock", func() bool { return p.try("dead", e.Sec(60)) })
		e.wantKeyUnchanged(e.redis.key("dead"), func() { e.WantErr(dead.Unlock(), holdfast.ErrLost) })

		if e.redis.layout == redisstore.HashLayout {
			for range 3 {
				e.Must("the peer locks reentrantly", p.try("thrice", e.Sec(60)))
			}
			for range 2 {
				e.Must("the peer still holds the lock", !p.unlock("thrice"))
				a.WantErrHeld("thrice")
			}
			e.Must("the peer's last unlock frees the lock", p.unlock("thrice"))
			l := a.Lock("thrice", nil)
			receive := p.subscribe("thrice")
			e.Unlock(l)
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
	rounds := e.Rounds(20, 1250)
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
	clients := []*scenario.Client{e.Client(), e.Client()}
	for i := range workers {
		wg.Go(func() {
			for range rounds {
				e.NoErr(clients[i%2].Do(ctx, "k", func(context.Context, *holdfast.Lease) error { add(); return nil }))
			}
		})
		p := e.peer(i)
		wg.Go(func() {
			for range rounds {
				for !p.try("k", time.Minute) {
					e.Sleep(10 * time.Millisecond)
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
		open := func(s *server) *scenario.Client { return e.ClientFor(e.dial(s, s.addr), &holdfast.Options{}) }
		a, b, p := open(&with), open(&without), e.peer(52)
		short, whole := "k"+with.prefix, with.key("k"+with.prefix)
		e.Must("the peer locks", p.try(short, e.Sec(60)))
		e.Unlock(b.Lock(short, nil)) // a different key
		a.WantErrHeld(short)
		b.WantErrHeld(whole)
		h, err := a.Holder(e.Context(), short)
		e.Must("Holder reports the full key", err == nil && h.Name == short && h.Key == whole)
		e.Must("the peer unlocks", p.unlock(short))
		l := a.Lock(short, nil)
		b.WantErrHeld(whole)
		e.Must("the peer is excluded", !p.try(short, e.Sec(60)))
		e.Unlock(l)
		l = b.Lock(whole, nil)
		a.WantErrHeld(short)
		e.Must("the peer is excluded", !p.try(short, e.Sec(60)))
		e.Unlock(l)
	})
}

// subscribe subscribes to a lock's release channel, as Redisson does. The returned
// function waits for the next message.
func (p *peer) subscribe(name string) (receive func() string) {
	ctx, cancel := context.WithTimeout(context.Background(), p.env.Sec(8)+p.env.Slack)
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

func TestB177ForeignOwner(t *testing.T) {
	t.Parallel()
	inRedis(t, "redis", func(e *env) {
		p := e.peer(0)
		p.owner = scenario.SerializedOwner
		key := e.redis.key("k")
		if e.redis.layout == redisstore.StringLayout {
			e.Must("the peer locks", p.try("k", e.Sec(30)))
			e.CheckForeignHold(func() bool { return p.unlock("k") })
			return
		}
		e.redis.Do("SET", key, scenario.SerializedOwner, "NX", "PX", e.Sec(30).Milliseconds())
		a := e.Client()
		e.wantKeyUnchanged(key, func() { // a string key is not a lock in the hash layout
			_, err := a.Mutex("k", nil).TryLock(context.Background())
			e.WantErr(err, holdfast.ErrKind)
			e.WantNotErr(err, holdfast.ErrHeld)
		})
		e.Must("the peer unlocks", p.eval("plain_unlock.lua", []string{key}, scenario.SerializedOwner) == int64(1))
		e.Unlock(a.Lock("k", e.TTL(10)))
	})
}
