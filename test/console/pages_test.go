package console_test

import (
	"context"
	"errors"
	"net/url"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// holdEveryKind adds a lock of each kind, and lets 90 seconds pass.
func (e *env) holdEveryKind() {
	ctx, c := e.Context(), e.client("batch")
	e.keep(c.Election("scheduler", nil).Campaign(ctx, "app-2:8080"))
	e.check(e.keep(c.Mutex("digest", &holdfast.MutexOptions{AtLeast: time.Hour}).Lock(ctx)).Unlock())
	e.pass(time.Second)
	e.hold("payroll", "monthly")
	e.queue("payroll", "first-in-line")
	e.queue("payroll", "second-in-line")
	for range 2 {
		e.keep(c.RWMutex("prices", nil).RLock(ctx))
		e.keep(c.Semaphore("encoders", 5, nil).Acquire(ctx, 2))
	}
	_, err := c.Latch("migrations", nil).Set(ctx, 3)
	e.check(err)
	_, err = c.Once("report", time.Hour, nil).Do(ctx, func(context.Context, *holdfast.Lease) error {
		time.Sleep(5 * time.Second)
		return nil
	})
	e.check(err)
	e.pass(85 * time.Second)
}

func TestEveryKind(t *testing.T) {
	inBubble(t, func(e *env) {
		e.holdEveryKind()
		e.start(console.Options{})
		e.get("/").status(200).shows(
			"Problems 1 Held locks 4 Waiters 2 Oldest hold 1m30s", "payroll blocks callers: 1m30s mutex monthly", "digest resting", "prices read 2 readers",
			"encoders semaphore 4 of 5 permits", "scheduler leader", "migrations closed latch Opens after 3", "report succeeded job",
		)
		e.get("/lock?name=payroll").shows("monthly", "2 waiters", "1 first-in-line", "2 second-in-line")
		e.get("/lock?name=encoders").shows("4 of 5 permits in use", "2 permits")
		e.get("/lock?name=scheduler").shows("Value app-2:8080")
		e.get("/lock?name=migrations").shows("Count 3 Waiters unknown")
		e.get("/lock?name=report").shows("State succeeded Period 1h", "00:00:01 UTC 5s").omits("Nobody")
		e.get("/doctor").shows("fine probe a lock was acquired")
		e.get("/metrics").shows(
			"\nholdfast_store_up 1\n", "\nholdfast_store_waiters 2\n", "\nholdfast_store_deadlocks 0\n",
			"{kind=\"mutex\"} 2\n", "{kind=\"read\"} 1\n", "{kind=\"write\"} 0\n", "{kind=\"permit\"} 1\n",
			"\nholdfast_store_oldest_hold_seconds 90\n", "\nholdfast_store_last_read_timestamp_seconds 946684891\n",
		).omits("prices")
	})
}

func TestSearchAndSort(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("job", "Zeta")
		e.pass(time.Second)
		e.keep(e.client("Alpha").RWMutex("big-job", &holdfast.RWMutexOptions{TTL: time.Hour}).Lock(e.Context()))
		e.pass(time.Second)
		e.hold("Other", "Mid")
		e.queue("Other", "")
		e.start(console.Options{})
		for query, want := range map[string]string{
			"": "Other big-job job", "sort=-name": "job big-job Other", "sort=kind": "Other job big-job",
			"sort=holder": "big-job Other job", "sort=-age": "job big-job Other", "sort=left": "job Other big-job",
			"sort=waiters": "big-job job Other", "q=job": "job big-job", "q=+OTH+": "Other", "q=zeta": "job", "q=%7B": "",
			"offset=1&limit=1": "big-job", "offset=9": "", "limit=9223372036854775807&offset=2": "job",
		} {
			e.get("/api/v1/locks?" + query).lists(want).shows(`"failures":[]`)
		}
		e.get("/?q=nothing").shows("No lock matches “ nothing ”")
		e.get("/?page=7").shows("big-job", "3 locks")
		if link := e.get("/?q=job&sort=-age").link("./?q=job&amp;sort=a"); link != "/?q=job&sort=age" {
			e.Errorf("the sorted column links to %s", link)
		}
	})
}

func TestTimeline(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{})
		e.get("/").shows("No locks are held")
		e.get("/lock?name=job").shows("Nobody holds this lock", "no hold of this lock")
		e.pass(time.Second)
		first := e.hold("job", "first")
		e.pass(10 * time.Second) // no page is open
		e.check(first.Unlock())
		e.hold("job", "second")
		e.hold("another", "third")
		e.pass(refresh)
		spans := e.get("/api/v1/lock?name=job").data().Timeline
		if len(spans) != 2 || spans[0].Holder.Label != "second" || spans[0].Ended ||
			!spans[1].Ended || spans[1].LastSeen.Sub(spans[1].Start) != 9*time.Second {
			e.Errorf("timeline = %+v", spans)
		}
		e.get("/lock?name=job").shows("holds seen since 00:00:00 UTC", "00:00:01 UTC 9s")
	})
}

func TestDeadlock(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("bystander", "")
		e.start(console.Options{})
		e.get("/deadlocks").shows("No deadlocks")
		e.deadlock()
		e.get("/").shows("1 deadlock.", "left deadlock", "right deadlock", "bystander mutex")
		e.get("/lock?name=left").shows("part of a deadlock")
		e.get("/lock?name=bystander").omits("part of a deadlock")
		e.get("/deadlocks").shows("waits for held by", "holds left and has waited 20s for right", "holds right and has waited 20s for left")
		e.get("/metrics").shows("holdfast_store_deadlocks 1\n")
		if d := e.get("/api/v1/locks?q=bystander").data().Deadlocks; len(d) != 1 || len(d[0].Members) != 2 {
			e.Errorf("deadlocks = %+v", d)
		}
	})
}

func TestNamesStayTextAndSecretsStayHidden(t *testing.T) {
	const markup = `"><img src=x onerror=alert(1)>`
	inBubble(t, func(e *env) {
		name, workers := markup+"\u202e订单", drivertest.NewFaulty(e.server.Store())
		c := e.open(workers, name)
		lease := e.keep(c.Election(name, nil).Campaign(e.Context(), name))
		e.queue(name, name)
		owner := workers.Calls(drivertest.Try)[0].Owner
		e.start(console.Options{AllowRevoke: true, Store: "redis://user:hunter@2@host/?sentinel_password=hunter3&db=" + markup})

		escaped := url.QueryEscape(name)
		for _, target := range []string{"/", "/lock?name=" + escaped, "/?q=x" + escaped, "/client?id=" + owner[:8], "/revoke?" + revokeForm(lease).Encode()} {
			e.get(target).status(200).shows(markup+`\u202e订单`, "redis://user:***@host").omits("<img", "hunter", owner[:14], token)
		}
		e.get("/lock?name=" + escaped).omits("\u202e")
		e.get("/api/v1/lock?name="+escaped).lists(name).omits("<img", owner[:14])
		e.do(request("GET", "/lock?name="+escaped, nil)).omits("<img")
		e.post("/revoke", revokeForm(lease)).status(303)
		e.logged(`\u202e`)
	})
}

func TestUnreachableStore(t *testing.T) {
	for name, err := range map[string]error{"refused": driver.ErrUnavailable, "silent": nil} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				lease := e.hold("payroll", "")
				e.network.Partition(err)
				e.start(console.Options{AllowRevoke: true})
				for _, target := range routes[:4] {
					e.get(target).status(503).shows("The store is unreachable").omits("No locks", "Nobody", "No deadlocks", "No job")
				}
				e.get("/api/v1/locks").status(503)
				e.get("/api/v1/jobs").status(503)
				e.get("/metrics").status(200).shows("holdfast_store_up 0\n", "timestamp_seconds 0\n")
				e.get("/healthz").status(200)

				e.network.Heal()
				e.pass(10 * time.Second)
				e.get("/").status(200).shows("payroll").omits("is stale: it shows")

				e.network.Partition(err)
				e.pass(10 * time.Second)
				for _, target := range routes[:4] {
					e.get(target).status(200).shows("The store is unreachable", "This page is stale: it shows")
				}
				e.get("/api/v1/locks").lists("payroll").shows(`"stale":true`, "unreachable")
				e.get("/api/v1/lock?name=payroll").lists("payroll").shows(`"stale":true`)
				e.get("/api/v1/lock?name=other").status(503)
				e.get("/revoke?" + revokeForm(lease).Encode()).status(503)
				e.get("/metrics").shows("holdfast_store_up 0\n").omits("holdfast_store_locks")
			})
		})
	}
}

// A partialStore lists its locks with the given function.
type partialStore struct {
	*drivertest.Faulty
	list func(context.Context, []driver.Holding) driver.Listing
}

func (s partialStore) List(ctx context.Context, _ time.Duration) (driver.Listing, error) {
	all, err := s.Inspect(ctx, "")
	return s.list(ctx, all), err
}

func TestIncompleteList(t *testing.T) {
	inBubble(t, func(e *env) {
		e.hold("unlisted", "")
		e.hold("unlisted-sibling", "")
		e.network.Next(drivertest.Values, drivertest.Fault{LoseReply: true})
		e.startOn(e.open(partialStore{e.network, func(_ context.Context, all []driver.Holding) driver.Listing {
			return driver.Listing{Holdings: slices.Delete(all, 0, 1), Omitted: 1234, Failures: []error{errors.New("node 7 is down")}}
		}}, ""), console.Options{})
		e.get("/").status(200).shows("The list omits 1,234 locks", "node 7 is down", "Leaders, jobs and latches are missing")
		if d := e.get("/api/v1/locks").lists("unlisted-sibling").data(); d.Omitted != 1234 || len(d.Failures) != 2 {
			e.Errorf("omitted = %d, failures = %q", d.Omitted, d.Failures)
		}
		e.get("/api/v1/locks?q=unlisted").lists("unlisted unlisted-sibling")
		e.get("/api/v1/lock?name=unlisted").lists("unlisted")
		e.get("/metrics").shows("holdfast_store_up 0\n", "holdfast_store_locks")
	})
}

func TestSlowReadMakesDataStale(t *testing.T) {
	inBubble(t, func(e *env) {
		reads := 0
		e.startOn(e.open(partialStore{e.network, func(ctx context.Context, _ []driver.Holding) driver.Listing {
			if reads++; reads > 1 {
				<-ctx.Done()
			}
			return driver.Listing{}
		}}, ""), console.Options{})
		e.pass(20 * time.Second)
		e.get("/api/v1/locks").shows(`"stale":false`)
		e.pass(5 * time.Second)
		e.get("/api/v1/locks").shows(`"stale":true`, "slow to reply")
	})
}

func TestOutageIsLoggedOnce(t *testing.T) {
	inBubble(t, func(e *env) {
		e.network.Partition(holdfast.ErrUnavailable)
		e.start(console.Options{})
		e.pass(time.Minute)
		e.logged("level=WARN", "cannot read the store", "unreachable")
		e.network.Heal()
		e.pass(time.Minute)
		e.logged("level=INFO", "can be read again")
	})
}

func TestMinimumHoldIsListedButNotCounted(t *testing.T) {
	inBubble(t, func(e *env) {
		e.check(e.keep(e.client("").Mutex("done", &holdfast.MutexOptions{AtLeast: time.Hour}).Lock(e.Context())).Unlock())
		busy := e.hold("busy", "")
		e.start(console.Options{})
		e.get("/").shows("Held locks 1", "done resting")
		e.get("/metrics").shows(`holdfast_store_locks{kind="mutex"} 1`)
		e.get("/api/v1/locks?q=" + busy.Fingerprint()).lists("busy")
	})
}
