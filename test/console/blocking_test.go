package console_test

import (
	"context"
	"fmt"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// repeat calls f until the test ends, with a pause after each call.
func (e *env) repeat(pause time.Duration, f func(context.Context)) {
	done := make(chan struct{})
	e.Cleanup(func() { <-done })
	go func() {
		defer close(done)
		for ctx := e.Context(); ctx.Err() == nil; idle(ctx, pause) {
			f(ctx)
		}
	}()
}

func idle(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}

func work(d time.Duration) func(context.Context, *holdfast.Lease) error {
	return func(ctx context.Context, _ *holdfast.Lease) error { idle(ctx, d); return nil }
}

// buy adds a caller that gives up after 3 s, and tries again after the pause.
func (e *env) buy(c *holdfast.Client, name string, pause time.Duration) {
	m := c.Mutex(name, &holdfast.MutexOptions{Wait: 3 * time.Second})
	e.repeat(pause, func(ctx context.Context) { _ = m.Do(ctx, work(time.Millisecond)) })
}

func TestHoldWhoseCallersGiveUpIsAProblemUntilItEnds(t *testing.T) {
	for _, pause := range []time.Duration{time.Millisecond, 17 * time.Second, 57 * time.Second} {
		inBubble(t, func(e *env) {
			lease := e.hold("item", "")
			e.start(console.Options{})
			e.pass(time.Minute + time.Second)
			e.buy(e.client(""), "item", pause)
			e.pass(58 * time.Second)
			e.get("/metrics").omits(`name="item"`)
			e.pass(8 * time.Second)
			e.get("/metrics").shows(`lock_blocking_seconds{name="item"} 6`)
			e.get("/").shows("Problems 1", "item blocks callers: 1m")
			e.get("/api/v1/locks?q=blocks+callers").lists("item")
			e.get("/api/v1/locks?state=blocking").lists("item")

			e.check(lease.Unlock())
			e.hold("item", "")
			e.pass(refresh)
			e.get("/").shows("Problems 0")
		})
	}
}

func TestBlockingHoldSaysWhenItsLastCallerGaveUp(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("backup", "")
		e.start(console.Options{})
		e.pass(time.Second / 2)
		m := e.client("").Mutex("backup", &holdfast.MutexOptions{Wait: 3 * time.Second})
		for _, pause := range []time.Duration{61 * time.Second, 100 * time.Second} {
			_, _ = m.Lock(e.Context())
			e.pass(pause)
		}
		e.get("/lock?name=backup").shows("The last caller gave up 1m40s ago, at 00:01:06 UTC", "Nobody is in the queue").omits("has kept callers waiting")
		e.get("/").shows("backup blocks callers: 1m5s last gave up 1m40s ago")
		e.get("/metrics").shows(`lock_blocking_seconds{name="backup"} 65.5` + "\n")

		e.queue("backup", "")
		e.pass(refresh)
		e.get("/lock?name=backup").shows("One hold has kept callers waiting for 2m47s").omits("gave up")
	})
}

func TestRareCallersOfALongHoldAreNoProblem(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("backup", "")
		e.start(console.Options{})
		e.buy(e.client(""), "backup", 4*time.Minute)
		for range 10 {
			e.pass(time.Minute)
			e.get("/metrics").omits(`name="backup"`)
		}
	})
}

func TestIdleConsoleOfALargeStoreSeesShortWaits(t *testing.T) {
	inBubble(t, func(e *env) {
		e.holdOrders(e.client(""), 3000) // They are listed every 30 s.
		e.start(console.Options{})
		e.pass(5 * time.Second)
		e.hold("stuck", "")
		e.buy(e.client(""), "stuck", 27*time.Second) // It never waits during a listing.
		e.pass(150 * time.Second)
		e.get("/metrics").shows(`lock_blocking_seconds{name="stuck"}`)
	})
}

func TestLeaderWithoutItsRecordFeedsNoGauge(t *testing.T) {
	inBubble(t, func(e *env) {
		e.keep(e.client("").Election("scheduler", nil).Campaign(e.Context(), ""))
		e.queue("scheduler", "")
		e.pass(2 * time.Minute)
		e.network.Next(drivertest.Values, drivertest.Fault{LoseReply: true})
		e.start(console.Options{})
		e.get("/metrics").omits("blocking")
		e.get("/api/v1/locks?state=blocking").lists("")
	})
}

// Prometheus evaluates the packaged rules on what the console reports.
func TestOnlyLocksThatDoNotChangeHandsAlert(t *testing.T) {
	testutil.NeedCommand(t, "promtool")
	const scrapes = 12
	series := make(map[string][]string)
	inBubble(t, func(e *env) {
		e.hold("stuck", "")
		e.buy(e.client(""), "stuck", 7*time.Second)
		e.keep(e.client("").RWMutex("read", nil).RLock(e.Context()))
		reader, writer := e.client("").RWMutex("read", nil), e.client("").RWMutex("read", &holdfast.RWMutexOptions{Wait: 3 * time.Second})
		e.repeat(time.Second, func(ctx context.Context) { _ = reader.RDo(ctx, work(5*time.Second)) })
		e.repeat(7*time.Second, func(ctx context.Context) { _ = writer.Do(ctx, work(time.Second)) })

		e.keep(e.client("").Semaphore("pool", 2, nil).Acquire(e.Context(), 1))
		for range 4 { // Each waits for more than a minute.
			c := e.client("")
			e.repeat(time.Second, func(ctx context.Context) {
				_ = c.Mutex("busy", &holdfast.MutexOptions{Fair: true}).Do(ctx, work(40*time.Second))
			})
			e.repeat(time.Second, func(ctx context.Context) { _ = c.Semaphore("pool", 2, nil).Do(ctx, 1, work(40*time.Second)) })
			e.repeat(time.Second, func(ctx context.Context) { _ = c.Election("leader", nil).Do(ctx, "", work(time.Hour)) })
		}
		e.start(console.Options{})
		sample := regexp.MustCompile(`(?m)^(holdfast_store_\S+) (\S+)$`)
		for i := range scrapes {
			for _, m := range sample.FindAllStringSubmatch(e.get("/metrics").text(), -1) {
				if series[m[1]] == nil {
					series[m[1]] = strings.Fields(strings.Repeat("_ ", scrapes))
				}
				series[m[1]][i] = m[2]
			}
			e.pass(15 * time.Second)
		}
	})

	rules, err := filepath.Abs("../../monitor/prommonitor/alerts.yml")
	servertest.Check(t, err)
	lines := []string{fmt.Sprintf("rule_files: [%q]", rules), "evaluation_interval: 15s", "tests:", "- interval: 15s", "  input_series:"}
	for name, values := range series {
		lines = append(lines, fmt.Sprintf("  - {series: %q, values: %q}", name, strings.Join(values, " ")))
	}
	lines = append(lines, `
  promql_expr_test:
  - {expr: ALERTS, eval_time: 45s}
  - expr: count by (alertname, name) (count_over_time(ALERTS[1h]))
    eval_time: 3m
    exp_samples: &stuck
    - {labels: '{alertname="HoldfastLockStuck", name="stuck"}', value: 1}
    - {labels: '{alertname="HoldfastLockStuck", name="read"}', value: 1}
  - {expr: 'count by (alertname, name) (ALERTS{alertstate="firing"})', eval_time: 75s, exp_samples: *stuck}`)
	file := servertest.WriteFile(t, t.TempDir(), "test.yml", lines...)
	if out, err := exec.CommandContext(t.Context(), "promtool", "test", "rules", file).CombinedOutput(); err != nil {
		t.Errorf("promtool: %v\n%s", err, out)
	}
}
