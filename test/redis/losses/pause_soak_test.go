//go:build soak && unix

package losses

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	_ "github.com/holdfast-go/holdfast/store/quorum"
)

// wantPrompt checks that f, which may open a client, sees no pause.
func (s *site) wantPrompt(f func()) {
	s.Helper()
	start := time.Now()
	if f(); time.Since(start) > pause/2 {
		s.Errorf("took %v, want no pause", time.Since(start))
	}
}

// returning returns a function that yields the client for after a fault: one that has used the
// site before if the variant has a veteran, and otherwise a new one.
func (s *site) returning(parameters ...string) func() *holdfast.Client {
	if !s.veteran {
		return func() *holdfast.Client { return s.client(parameters...) }
	}
	c := s.client(parameters...)
	s.use(c)
	return func() *holdfast.Client { return c }
}

// allCalls returns a function for each way to get a lock and to release it.
func (s *site) allCalls() map[string]func(context.Context, call) error {
	calls := map[string]func(context.Context, call) error{
		"once": func(ctx context.Context, c call) error {
			ran, err := c.Once(c.name, time.Hour, &holdfast.OnceOptions{TTL: c.ttl}).TryDo(ctx, work)
			return choose(ran || err != nil, err, errors.New("the job was skipped"))
		},
		"multi": func(ctx context.Context, c call) error {
			return c.Multi([]string{"a", "b"}, &holdfast.MultiOptions{TTL: c.ttl}).TryDo(ctx, func(context.Context, *holdfast.MultiLease) error { return nil })
		},
	}
	for _, p := range append(s.allPairs(), pair{name: "fair", holder: fair}) {
		for _, wait := range []time.Duration{0, 100 * time.Millisecond} {
			calls[p.name+"-"+wait.String()] = func(ctx context.Context, c call) error {
				c.wait = wait
				l, err := p.holder(ctx, c)
				if err != nil {
					return err
				}
				return l.Unlock()
			}
		}
	}
	return calls
}

// The pause is longer than the calls' Wait, timeout and TTL.
func TestEveryCallWaitsForThePause(t *testing.T) {
	after := func(name string, restart func(*site)) trial {
		return trial{name, lone, func(r *rig) {
			calls, clients := r.allCalls(), map[string]func() *holdfast.Client{}
			for name := range calls {
				clients[name] = r.returning("timeout=500ms")
			}
			snapshot(r.site)
			down := time.Now()
			restart(r.site)
			up := time.Now()
			var wg sync.WaitGroup
			ended := make(chan time.Duration, len(calls))
			for name, f := range calls {
				wg.Go(func() {
					if err := f(r.Context(), call{Client: clients[name](), name: name, ttl: time.Second}); err != nil {
						r.Errorf("%s: %v", name, err)
					} else if d := time.Since(down); d < pause-100*time.Millisecond {
						r.Errorf("%s was granted %v after the server had stopped", name, d)
					}
					ended <- time.Since(up)
				})
			}
			wg.Wait()
			first := <-ended
			if r.Logf("the first grant came %v after the restart", first.Round(time.Millisecond)); first > 2500*time.Millisecond {
				r.Error("want it within 2.5 s")
			}
		}}
	}
	runTrials(t, []trial{after("crash", (*site).crash), after("empty", (*site).restartEmpty), after("clean", (*site).restartCleanly)})
}

func work(context.Context, *holdfast.Lease) error { return nil }

func TestContextEndsTheWaitForThePause(t *testing.T) {
	runTrials(t, []trial{{"crash", lone, func(r *rig) {
		client := r.returning()
		snapshot(r.site)
		r.crash()
		c := client()
		for _, wait := range []time.Duration{0, time.Minute} {
			ctx, cancel := context.WithTimeout(r.Context(), 200*time.Millisecond)
			r.wantPrompt(func() {
				_, err := mutex(ctx, call{Client: c, name: "job", wait: wait})
				if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, holdfast.ErrHeld) {
					r.Errorf("with Wait %v: got %v, want the context's error without ErrHeld", wait, err)
				}
				if !strings.Contains(err.Error(), "restart_pause=off") {
					r.Errorf("with Wait %v: %q does not name the pause", wait, err)
				}
			})
			cancel()
		}
		r.take(mutex, call{Client: r.client(), name: "job"}) // The calls have left no hold.
	}}})
}

func TestNoPauseWithoutCause(t *testing.T) {
	// before prepares the site, and event is what must not cause a pause.
	prompt := func(name string, deploy func(*site), before func(*site, *holdfast.Client), event func(*site), parameters ...string) trial {
		return trial{name, deploy, func(r *rig) {
			client := r.returning(parameters...)
			if before != nil {
				before(r.site, client())
			}
			event(r.site)
			r.wantPrompt(func() { r.use(client()) })
		}}
	}
	holdLong := func(s *site, c *holdfast.Client) *holdfast.Lease {
		defer time.Sleep(1500 * time.Millisecond)
		return s.take(mutex, call{Client: c, name: "long"})
	}
	anonymous := func(s *site) {
		s.master = s.start("--rename-command", "INFO", "")
		s.base, s.acl = "redis://"+s.master.Addr(), false
	}
	runTrials(t, []trial{
		prompt("second lock on a new server", lone, (*site).use, nothing),
		prompt("second lock on a new group", sentinel(1), (*site).use, nothing),
		prompt("second lock on a new cluster", cluster, (*site).use, nothing),
		prompt("flush", lone, (*site).use, (*site).flush),
		prompt("flush of a cluster's master", cluster, (*site).use, (*site).flush),
		prompt("flush after a long hold", lone, func(s *site, c *holdfast.Client) {
			servertest.Check(s, holdLong(s, c).Unlock())
		}, (*site).flush),
		prompt("flush beside a holder in another database", lone, func(s *site, c *holdfast.Client) {
			s.use(c)
			s.master.Do("ACL", "SETUSER", "app", "+select")
			l := holdLong(s, s.open(s.url(s.base+"/1")))
			s.Cleanup(func() { _ = l.Unlock() })
		}, func(s *site) { s.flushDB(0) }),
		prompt("crash with restart_pause=off", lone, (*site).use, func(s *site) { s.master.Do("SAVE"); s.crash() }, "restart_pause=off"),
		prompt("empty restart with restart_pause=off", lone, nil, (*site).restartEmpty, "restart_pause=off"),
		prompt("start without INFO", anonymous, nil, nothing),
		prompt("restart without INFO", anonymous, (*site).use, (*site).restartCleanly),
	})
}

func TestRedlockHasNoPauseBesideItsQuarantine(t *testing.T) {
	s := newSite(t, variant{}, func(s *site) {
		s.base = "redlock://" + addrs(redistest.StartSeveral(s, redistest.Spec{Defaults: true}, 3))
	})
	s.wantPrompt(func() { s.use(s.client("quarantine=off")) })
}

func TestIdleHolderSendsOneRequestASecond(t *testing.T) {
	const seconds = 6 // The first renewal comes later.
	runTrials(t, []trial{{"all kinds", proxied, func(r *rig) {
		c := r.client()
		for _, p := range r.pairs[1:] { // An election has requests of its own.
			defer r.take(p.holder, call{Client: c, name: p.name}).Unlock()
		}
		time.Sleep(2 * time.Second)
		r.address.ClearHistory()
		time.Sleep(seconds * time.Second)
		requests := slices.DeleteFunc(r.address.Requests(""), func(text string) bool { return strings.Contains(text, "{hf:clients}") })
		if r.Logf("%d requests in %d s", len(requests), seconds); len(requests) > seconds+1 {
			r.Errorf("want at most one a second: %.60q", requests)
		}
	}}})
}
