//go:build soak && unix

package console_test

import (
	"errors"
	"net/url"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

const password = "hunter2-hunter2"

func (e *env) connect(url, label string) *holdfast.Client {
	return e.own(holdfast.Open(e.Context(), url, &holdfast.Options{Label: label}))
}

func (e *env) await(target, text string) {
	e.Helper()
	if !testutil.Poll(func() bool { return strings.Contains(e.get(target).text(), text) }) {
		e.get(target).shows(text)
		e.FailNow()
	}
}

func TestEveryStore(t *testing.T) {
	const name = "订单/<b> 1"
	page := "/lock?name=" + url.QueryEscape(name)
	for _, s := range sample.Pick(t.Name(), 3, stores.All()) {
		t.Run(s.Name, func(t *testing.T) {
			e, ctx := &env{T: t}, t.Context()
			d := s.StartWith(t, stores.Options{Password: password})
			url := d.URL
			e.startOn(e.connect(url, ""), console.Options{AllowRevoke: true, Refresh: 200 * time.Millisecond, Store: url})
			empty := "No locks are held"
			if storeurl.Lookup(url).PartialList {
				empty = "No locks are listed This list misses a lock that was acquired in the last second or by another library."
			}
			e.get("/").status(200).shows(empty)

			holder := e.connect(url, "the-holder")
			lease := e.keep(holder.Mutex(name, nil).Lock(ctx))
			e.await("/", "the-holder")
			for range 3 {
				go e.connect(url, "the-waiter").Mutex(name, nil).Lock(ctx)
			}
			if s.Has(stores.Quorum) {
				e.get("/").shows("Waiters unknown Oldest")
				e.get("/metrics").shows("\nholdfast_store_waiters NaN\n")
			} else {
				e.await(page, "3 the-waiter")
				e.await("/", "Waiters 3 Oldest")
				e.await("/metrics", "\nholdfast_store_waiters 3\n")
				e.get(e.get(page).link("client?")).shows("Label the-holder", name)
				e.keep(holder.Election("scheduler", nil).Campaign(ctx, "app-2"))
				e.await("/", "scheduler leader")
				_, err := holder.Latch("migrations", nil).Set(ctx, 2)
				e.check(err)
				e.await("/", "migrations closed")
				e.get("/lock?name=migrations").status(200).shows("Count 2").omits("could not")
				e.endRun(e.startRun(holder, `"report\`, tickOf("@yearly")), errDiskFull)
				e.await("/jobs", `"report\ failed the disk is full`)
			}
			for _, target := range append(routes, page) {
				e.get(target).status(200).omits(password, holder.ID(), "could not", "are missing")
			}
			testutil.NeedCommand(t, "promtool")
			lint := exec.Command("promtool", "check", "metrics")
			lint.Stdin = e.get("/metrics").Body
			if out, err := lint.CombinedOutput(); err != nil {
				t.Errorf("promtool: %v: %s", err, out)
			}

			if !s.Has(stores.Quorum) {
				e.follow(e.post("/open", e.get("/open?name=migrations").form())).shows("Nobody holds")
				e.follow(e.post("/reset", e.get(`/reset?name="report\`).form())).shows("was forgotten", "No job is on record")
			}
			confirmation, _ := strings.CutPrefix(e.get(page).link("revoke?"), "/revoke")
			e.get("/revoke" + confirmation).status(200).shows("the-holder")
			e.post("/revoke"+confirmation, nil).status(303)
			testutil.Receive(t, "the lease's end", lease.Context().Done())
			if err := lease.Check(); !errors.Is(err, holdfast.ErrRevoked) {
				t.Errorf("Check() = %v, want ErrRevoked", err)
			}
			_ = lease.Unlock()
			e.await("/api/v1"+page, `"ended":true`)

			if !s.Has(stores.Embedded) {
				for _, server := range d.Servers {
					server.Kill()
				}
				e.await("/", "The store is unreachable")
				for _, target := range routes {
					e.get(target).omits(password)
				}
			}
		})
	}
}

func TestRedisWith10000LocksAndAForeignOne(t *testing.T) {
	e, s := &env{T: t}, redistest.Start(t, redistest.Spec{})
	e.holdOrders(e.connect(s.URL(), ""), 10000)
	const owner = "0b0e8f52-7c1d-4c7e-9d55-3a6f1c2e4b90:1" // as Redisson writes it
	s.Do("HSET", "legacy", owner, 1)
	s.Do("PEXPIRE", "legacy", 3600000)
	s.Do("SET", "order", "not a lock")
	e.startOn(e.connect(s.URL(), ""), console.Options{AllowRevoke: true})
	e.await("/", "of 10,000 locks")
	e.get("/api/v1/locks?q=order-9999").lists("order-9999")
	e.get("/?q=order").shows("of 10,000 locks").omits("could not")
	e.get("/api/v1/lock?name=order").status(409)
	e.get("/?q=legacy").shows("legacy foreign").omits(owner)
	e.get("/lock?name=legacy").shows("mutex foreign").omits(owner)
	e.get(e.get("/lock?name=legacy").link("revoke?")).shows("Make sure that it is a lock")
}
