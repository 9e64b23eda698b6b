package api

import (
	"context"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// socketFirst is a store whose socket notices a deadline before the context does.
type socketFirst struct{ driver.Store }

func (socketFirst) Try(ctx context.Context, _ driver.Request) (driver.Grant, error) {
	deadline, _ := ctx.Deadline()
	time.Sleep(time.Until(deadline) - time.Microsecond)
	return driver.Grant{}, fmt.Errorf("%w: %w", driver.ErrUnknown, os.ErrDeadlineExceeded)
}

func TestTimeoutsNameTheirLimit(t *testing.T) {
	within := func(e *env, d time.Duration) context.Context {
		ctx, cancel := context.WithTimeout(e.Context(), d)
		e.Cleanup(cancel)
		return ctx
	}
	silent := func(e *env, a *client, ctx context.Context, o holdfast.MutexOptions) error {
		a.net.Partition(nil)
		return errorOf(a.Mutex("k", &o).Lock(ctx))
	}
	unlock := func(e *env, a *client, ttl time.Duration) error {
		l := e.lock(a, "k", &holdfast.MutexOptions{TTL: ttl})
		a.net.Partition(nil)
		return l.Unlock()
	}
	for want, call := range map[string]func(*env, *client) error{
		"no reply within 200ms, a third of the TTL": func(e *env, _ *client) error {
			c, err := holdfast.New(socketFirst{e.srv.Store()}, nil)
			e.noErr(err)
			defer c.Close(e.Context())
			return errorOf(c.Mutex("k", &holdfast.MutexOptions{TTL: 600 * time.Millisecond}).TryLock(e.Context()))
		},
		"gave up after 5s, the limit of Wait: store unreachable: no reply within 3s, the request timeout": func(e *env, a *client) error {
			return silent(e, a, e.Context(), holdfast.MutexOptions{Wait: 5 * time.Second})
		},
		"gave up after 5s, the limit of Patience": func(e *env, a *client) error {
			return silent(e, a, e.Context(), holdfast.MutexOptions{Patience: 5 * time.Second})
		},
		"no reply within 1s, the limit of Patience": func(e *env, a *client) error {
			return silent(e, a, e.Context(), holdfast.MutexOptions{Patience: time.Second})
		},
		"gave up at the deadline of the caller's context": func(e *env, a *client) error {
			a.net.Partition(nil)
			return errorOf(a.Mutex("k", nil).TryLock(within(e, time.Second)))
		},
		"waited 1s (the limit of Wait)": func(e *env, a *client) error {
			defer e.lock(e.open(nil), "k", nil).Unlock()
			return errorOf(a.Multi([]string{"k"}, &holdfast.MultiOptions{Wait: time.Second}).Lock(e.Context()))
		},
		"waited 1s (the deadline of the caller's context)": func(e *env, a *client) error {
			defer e.lock(e.open(nil), "k", nil).Unlock()
			return errorOf(a.Mutex("k", nil).Lock(within(e, time.Second)))
		},
		"no reply within 3s, the fixed limit of Unlock":              func(e *env, a *client) error { return unlock(e, a, time.Minute) },
		"no reply within 888ms, the time until the lease's deadline": func(e *env, a *client) error { return unlock(e, a, time.Second) },
		"no reply within 1s, a third of the TTL": func(e *env, a *client) error {
			l := e.lock(a, "k", &holdfast.MutexOptions{TTL: 3 * time.Second})
			defer l.Unlock()
			a.net.Next(drivertest.Renew, drivertest.Fault{LoseReply: true})
			return l.Extend(e.Context(), time.Minute)
		},
		"gave up after 30s, the limit for retries with a handle": func(e *env, a *client) error {
			h := e.detach(e.lock(a, "k", nil))
			a.net.Partition(nil)
			return a.Release(e.Context(), h)
		},
		"gave up after 4s, the limit of Wait": func(e *env, a *client) error {
			a.net.Partition(nil)
			return errorOf(a.Once("k", time.Hour, &holdfast.OnceOptions{Wait: 4 * time.Second}).Start(e.Context()))
		},
		"gave up after 4s, the limit of Patience": func(e *env, a *client) error {
			a.net.Partition(nil)
			return errorOf(a.Latch("k", &holdfast.LatchOptions{Patience: 4 * time.Second}).Count(e.Context()))
		},
	} {
		inBubble(t, func(e *env) {
			a := e.open(nil)
			e.warmUp(a)
			if err := call(e, a); !strings.Contains(fmt.Sprint(err), want) {
				e.Errorf("error = %v, want %q in it", err, want)
			}
			a.net.Heal()
		})
	}
}
