//go:build unix

package cases_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// packed is an owner as a connection with a serializer leaves it.
const packed = "s:36:\"packed\x00\xff\x1b[31m\";"

// The owner of another program's hold is opaque: it is reported as taken, in a
// form that is safe to print, and never released by us.
func TestB177ForeignOwner(t *testing.T) {
	t.Parallel()
	inStore := func(w *world) {
		r := driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: packed, TTL: w.s(30), NotAfter: time.Now().Add(time.Hour),
		}
		g, err := w.eye.Try(context.Background(), r)
		w.is(err, nil)
		w.foreign(func() bool {
			rel, err := w.eye.Release(context.Background(), g.Hold)
			return err == nil && rel.Freed
		})
	}
	inMemory(t, inStore)
	inQuorum(t, inStore)
	inFolder(t, "sqlite", inStore)
	inRedis(t, "redis", func(w *world) {
		p := w.peer(0)
		p.owner = packed
		key := w.redis.key("k")
		if w.redis.layout == redisstore.StringLayout {
			w.must("the peer locks", p.try("k", w.s(30)))
			w.foreign(func() bool { return p.unlock("k") })
			return
		}
		w.redis.Do("SET", key, packed, "NX", "PX", w.s(30).Milliseconds())
		a := w.client()
		w.stays(key, func() { // no owner of a hash, nor a hash at all
			_, err := a.Mutex("k", nil).TryLock(context.Background())
			w.is(err, holdfast.ErrKind)
			w.isnt(err, holdfast.ErrHeld)
		})
		w.must("the peer unlocks", p.eval("plain_unlock.lua", []string{key}, packed) == int64(1))
		w.unlock(a.lock("k", w.ttl(10)))
	})
}

// foreign checks how "k" looks while a peer with a packed owner holds it.
func (w *world) foreign(unlock func() bool) {
	w.Helper()
	a := w.client()
	before := w.state("k")
	_, err := a.Mutex("k", nil).TryLock(context.Background())
	w.is(err, holdfast.ErrHeld)
	h, err := a.Holder(context.Background(), "k")
	w.is(err, nil)
	if len(h.Owner) != 8 || h.Owner == packed[:8] {
		w.Errorf("the foreign owner is shown as %q", h.Owner)
	}
	_, err = a.Mutex("k", w.upTo(10, 1)).Lock(context.Background())
	w.is(err, holdfast.ErrHeld)
	w.untouched("k", before)
	w.must("the peer's own release", unlock())
	w.unlock(a.lock("k", w.ttl(10)))
}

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

// opened returns a client of a store's URL.
func (w *world) opened(url string) *holdfast.Client {
	w.Helper()
	c, err := holdfast.Open(context.Background(), url, nil)
	if err != nil {
		w.Fatal(err)
	}
	w.Cleanup(func() { _ = c.Close(context.Background()) }) // it may be closed
	return c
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
