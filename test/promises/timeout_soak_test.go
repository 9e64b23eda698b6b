//go:build soak && unix

package promises

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// wantLimit checks that err names one of the settings.
func wantLimit(t *testing.T, call string, err error, settings ...string) {
	t.Helper()
	t.Logf("%s: %v", call, err)
	for _, s := range settings {
		if strings.Contains(fmt.Sprint(err), s) {
			return
		}
	}
	t.Errorf("%s returned %v, want an error that names one of %q", call, err, settings)
}

func TestSlowLinkNamesAThirdOfTheTTL(t *testing.T) {
	inRealTime(t, waiting, "", func(s *site) {
		t := s.T
		linked, links := s.Linked()
		c, ttl := linked.Client(t, nil), max(500*time.Millisecond, s.Direct().Profile().MinTTL)
		links.Each(func(link *servertest.Link) { link.Delay(ttl / 5) })
		for i := range 20 {
			_, err := c.Mutex(fmt.Sprint(i), &holdfast.MutexOptions{TTL: ttl}).TryLock(t.Context())
			wantLimit(t, "TryLock", err, "a third of the TTL", "no reply to earlier requests")
		}
	})
}

func TestEveryCallNamesItsLimit(t *testing.T) {
	const timeout, caller = "Options.Timeout", "the caller's context"
	calls := map[string]func(context.Context, *holdfast.Client) error{
		"Ping":      func(ctx context.Context, c *holdfast.Client) error { return c.Ping(ctx) },
		"Init":      func(ctx context.Context, c *holdfast.Client) error { return c.Init(ctx, nil) },
		"TryLock":   func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Mutex("a", nil).TryLock(ctx)) },
		"Holder":    func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Holder(ctx, "a")) },
		"List":      func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Holders(ctx)) },
		"Records":   func(ctx context.Context, c *holdfast.Client) error { return errorOf(admin.Of(c).Records(ctx)) },
		"Leader":    func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Election("b", nil).Leader(ctx)) },
		"Deadlocks": func(ctx context.Context, c *holdfast.Client) error { return errorOf(c.Deadlocks(ctx)) },
		"Lock": func(ctx context.Context, c *holdfast.Client) error {
			return errorOf(c.Mutex("c", &holdfast.MutexOptions{Wait: time.Second}).Lock(ctx))
		},
	}
	inRealTime(t, waiting, "", func(s *site) {
		t := s.T
		linked, links := s.Linked()
		var wg sync.WaitGroup
		silent := make(chan struct{})
		start := func(name string, call func(context.Context) error, limit time.Duration, settings ...string) {
			wg.Go(func() {
				<-silent
				ctx := t.Context()
				if limit > 0 {
					var cancel context.CancelFunc
					ctx, cancel = context.WithTimeout(ctx, limit)
					defer cancel()
				}
				wantLimit(t, name, call(ctx), settings...)
			})
		}
		opts := &holdfast.Options{Timeout: 2 * time.Second}
		for name, call := range calls {
			if name == "Init" && len(links) > 1 {
				continue // it waits for a quorum's nodes
			}
			a, b := linked.Client(t, opts), linked.Client(t, opts)
			start(name, func(ctx context.Context) error { return call(ctx, a) }, 0, timeout, "the fixed limit")
			start(name+" with a deadline", func(ctx context.Context) error { return call(ctx, b) }, 300*time.Millisecond, caller)
		}
		reopen := func(ctx context.Context) error { return errorOf(holdfast.Open(ctx, linked.URL, opts)) }
		start("Open", reopen, 0, timeout, "the fixed limit")
		start("Open with a deadline", reopen, 300*time.Millisecond, caller)
		l, err := linked.Client(t, opts).Mutex("unlocked", nil).Lock(t.Context())
		servertest.Check(t, err)
		start("Unlock", func(context.Context) error { return l.Unlock() }, 0, "the fixed limit of Unlock", timeout, "session_timeout")
		short, err := linked.Client(t, opts).Mutex("lost", &holdfast.MutexOptions{TTL: 3 * time.Second}).Lock(t.Context())
		servertest.Check(t, err)
		start("renewal", func(context.Context) error {
			<-short.Context().Done()
			return short.Check()
		}, 0, "a third of the TTL")
		links.Each(func(link *servertest.Link) { link.DropReplies() })
		close(silent)
		wg.Wait()
		links.Each((*servertest.Link).Heal)
	})
}
