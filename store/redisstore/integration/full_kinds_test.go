package integration

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

const fullTTL = 10 * time.Minute

// A fullRedis is a client whose servers are about to run out of memory.
type fullRedis struct {
	*testing.T
	*holdfast.Client
	url     string
	servers []*redistest.Server
}

// Every kind can be renewed, revoked and released on a Redis that refuses new data.
func TestEveryKindOnAFullRedis(t *testing.T) {
	t.Parallel()
	for _, scheme := range []string{"redis", "redlock"} {
		t.Run(scheme, func(t *testing.T) {
			t.Parallel()
			var servers []*redistest.Server
			var addrs []string
			for range map[string]int{"redis": 1, "redlock": 3}[scheme] {
				s := redistest.Start(t, redistest.Spec{})
				servers, addrs = append(servers, s), append(addrs, s.Addr())
			}
			for _, layout := range []string{"hash", "string"} {
				url := scheme + "://" + strings.Join(addrs, ",") + "?layout=" + layout
				if scheme == "redlock" {
					url += "&max_ttl=1h"
				}
				for kind, test := range fullTests {
					shared := strings.Contains(kind, "reader") || strings.Contains(kind, "writer")
					single := strings.Contains(kind, "permit") || kind == "detached" || kind == "run" || kind == "latch"
					if shared && layout == "string" || (shared || single) && scheme == "redlock" {
						continue // the store lacks this kind
					}
					t.Run(layout+"/"+kind, func(t *testing.T) {
						f := &fullRedis{T: t, url: url + "&prefix=" + layout + strings.ReplaceAll(kind, " ", "-") + ":", servers: servers}
						f.limitMemory(0)
						f.Client = f.open()
						f.check(f.Client.Init(t.Context(), &holdfast.InitOptions{NewQuorum: scheme == "redlock"}))
						test(f, t.Context())
					})
				}
			}
		})
	}
}

var fullTests = map[string]func(*fullRedis, context.Context){
	"mutex": func(f *fullRedis, ctx context.Context) {
		f.finish(f.keep(f.mutex(f.Client).Lock(ctx)))
	},
	"minimum hold": func(f *fullRedis, ctx context.Context) {
		l := f.keep(f.Mutex("k", &holdfast.MutexOptions{TTL: fullTTL, AtLeast: fullTTL}).Lock(ctx))
		f.fill()
		f.check(l.Extend(ctx, 2*fullTTL))
		f.check(l.Unlock())
		if h := f.holders()[0]; !h.Resting || time.Until(h.Until) > fullTTL || time.Until(h.Until) < fullTTL/2 {
			f.Errorf("the hold is %+v, want the rest of its minimum hold", h)
		}
	},
	"several locks": func(f *fullRedis, ctx context.Context) {
		all, err := f.Multi([]string{"j", "k"}, &holdfast.MultiOptions{TTL: fullTTL}).Lock(ctx)
		f.check(err)
		f.finish(all.Leases()...)
	},
	"one reader": func(f *fullRedis, ctx context.Context) { f.finish(f.keep(f.rw(f.Client).RLock(ctx))) },
	"readers": func(f *fullRedis, ctx context.Context) {
		rw := f.rw(f.Client)
		f.finish(f.keep(rw.RLock(ctx)), f.keep(rw.RLock(ctx)), f.keep(rw.RLock(ctx)))
	},
	"writer": func(f *fullRedis, ctx context.Context) { f.finish(f.keep(f.rw(f.Client).Lock(ctx))) },
	"downgraded writer": func(f *fullRedis, ctx context.Context) {
		l := f.keep(f.rw(f.Client).Lock(ctx))
		f.fill()
		f.check(l.Downgrade(ctx))
		if h := f.holders()[0]; h.Kind != "read" {
			f.Errorf("the hold is %+v, want a reader's", h)
		}
		f.finish(l)
	},
	"permits": func(f *fullRedis, ctx context.Context) {
		s := f.semaphore(f.Client)
		f.finish(f.keep(s.Acquire(ctx, 1)), f.keep(s.Acquire(ctx, 2)))
	},
	"leader": func(f *fullRedis, ctx context.Context) {
		f.finish(f.keep(f.Election("k", &holdfast.ElectionOptions{TTL: fullTTL}).Campaign(ctx, "here")))
	},
	"run": func(f *fullRedis, ctx context.Context) {
		run, err := f.Once("k", time.Hour, &holdfast.OnceOptions{TTL: fullTTL}).Start(ctx)
		f.check(err)
		f.fill()
		f.check(run.Report(holdfast.RunSucceeded, ""))
		f.finish(run.Lease)
		if r, err := admin.Of(f.Client).Record(ctx, "k"); r.LastRun.Outcome != holdfast.RunSucceeded {
			f.Errorf("Record = %+v, %v; want a run that has succeeded", r, err)
		}
	},
	"latch": func(f *fullRedis, ctx context.Context) {
		latch := f.Latch("k", nil)
		_, err := latch.Set(ctx, 2)
		f.check(err)
		f.fill()
		for _, want := range []int{1, 0} {
			if left, err := latch.CountDown(ctx); left != want || err != nil {
				f.Errorf("CountDown = %d, %v; want %d", left, err, want)
			}
		}
	},
	"detached": func(f *fullRedis, ctx context.Context) {
		l := f.keep(f.mutex(f.Client).Lock(ctx))
		f.fill()
		h, err := l.Detach(ctx)
		f.check(err)
		other := f.open()
		_, err = other.Renew(ctx, h, 2*fullTTL)
		f.check(err)
		h, err = f.keep(other.Adopt(ctx, h, nil)).Detach(ctx)
		f.check(err)
		f.check(f.open().Release(ctx, h))
		f.finish()
	},

	"revoked mutex":  func(f *fullRedis, ctx context.Context) { f.revoke(f.keep(f.mutex(f.Client).Lock(ctx))) },
	"revoked reader": func(f *fullRedis, ctx context.Context) { f.revoke(f.keep(f.rw(f.Client).RLock(ctx))) },
	"revoked permit": func(f *fullRedis, ctx context.Context) { f.revoke(f.keep(f.semaphore(f.Client).Acquire(ctx, 1))) },

	"mutex with a waiter": func(f *fullRedis, ctx context.Context) {
		f.finishBefore(f.keep(f.mutex(f.Client).Lock(ctx)), f.mutex(f.open()).Lock)
	},
	"reader with a waiter": func(f *fullRedis, ctx context.Context) {
		f.finishBefore(f.keep(f.rw(f.Client).RLock(ctx)), f.rw(f.open()).Lock)
	},
	"writer with a waiter": func(f *fullRedis, ctx context.Context) {
		f.finishBefore(f.keep(f.rw(f.Client).Lock(ctx)), f.rw(f.open()).RLock)
	},
	"permits with a waiter": func(f *fullRedis, ctx context.Context) {
		other := f.semaphore(f.open())
		f.finishBefore(f.keep(f.semaphore(f.Client).Acquire(ctx, 2)), func(ctx context.Context) (*holdfast.Lease, error) { return other.Acquire(ctx, 2) })
	},
}

func (f *fullRedis) mutex(c *holdfast.Client) *holdfast.Mutex {
	return c.Mutex("k", &holdfast.MutexOptions{TTL: fullTTL, Patience: -1})
}

func (f *fullRedis) rw(c *holdfast.Client) *holdfast.RWMutex {
	return c.RWMutex("k", &holdfast.RWMutexOptions{TTL: fullTTL, Patience: -1})
}

func (f *fullRedis) semaphore(c *holdfast.Client) *holdfast.Semaphore {
	return c.Semaphore("k", 3, &holdfast.SemaphoreOptions{TTL: fullTTL, Patience: -1})
}

func (f *fullRedis) open() *holdfast.Client {
	c, err := holdfast.Open(f.Context(), f.url, &holdfast.Options{NoPing: true, Timeout: 30 * time.Second})
	f.check(err)
	f.Cleanup(func() { _ = c.Close(f.Context()) }) // the context is done, so it does not wait
	return c
}

func (f *fullRedis) check(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

func (f *fullRedis) keep(l *holdfast.Lease, err error) *holdfast.Lease {
	f.Helper()
	f.check(err)
	return l
}

func (f *fullRedis) holders() []holdfast.Holder {
	f.Helper()
	hs, err := f.HoldersOf(f.Context(), "k")
	f.check(err)
	return hs
}

func (f *fullRedis) limitMemory(bytes int) {
	for _, s := range f.servers {
		s.Do("CONFIG", "SET", "maxmemory", bytes)
	}
}

func (f *fullRedis) fill() { f.limitMemory(1) }

// finish fills the servers, and then renews and releases all holds of the lock.
func (f *fullRedis) finish(leases ...*holdfast.Lease) {
	f.Helper()
	f.fill()
	for _, l := range leases {
		f.check(l.Extend(f.Context(), 2*fullTTL))
		f.check(l.Unlock())
	}
	// A quorum's release reaches the last server after Unlock has returned.
	if len(f.servers) > 1 {
		testutil.Poll(func() bool { return len(f.holders()) == 0 })
	}
	if hs := f.holders(); len(hs) > 0 {
		f.Errorf("the lock is still held: %+v", hs)
	}
}

// finishBefore is like finish, while another client waits. That client gets the lock once
// there is memory again, at the latest.
func (f *fullRedis) finishBefore(l *holdfast.Lease, lock func(context.Context) (*holdfast.Lease, error)) {
	f.Helper()
	done := make(chan error, 1)
	go func() {
		next, err := lock(f.Context())
		done <- errors.Join(err, next.Unlock())
	}()
	channels := "*" + f.holders()[0].Key + "*"
	testutil.Eventually(f, "the other client waits", func() bool {
		return slices.ContainsFunc(f.servers, func(s *redistest.Server) bool { return len(s.Do("PUBSUB", "CHANNELS", channels).([]any)) > 0 })
	})
	f.fill()
	f.check(l.Extend(f.Context(), 2*fullTTL))
	f.check(l.Unlock())
	f.limitMemory(0)
	f.check(testutil.Receive(f, "the waiter's result", done))
}

func (f *fullRedis) revoke(l *holdfast.Lease) {
	f.Helper()
	f.fill()
	f.check(f.open().Revoke(f.Context(), f.holders()[0], nil))
	if err := l.Extend(f.Context(), 2*fullTTL); !errors.Is(err, holdfast.ErrRevoked) {
		f.Errorf("Extend = %v, want ErrRevoked", err)
	}
	f.check(l.Unlock())
	f.finish()
}
