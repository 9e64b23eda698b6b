//go:build soak

package browser

import (
	"context"
	"flag"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

var screenshots = flag.String("screenshots", "", "write a screenshot of each page to this `directory`")

// spilledCell is the text of a cell whose content reaches beyond it or beyond its card, or "".
const spilledCell = `[...document.querySelectorAll(".card td")].find(cell => cell.checkVisibility() &&
	(cell.scrollWidth > cell.clientWidth + 1 || cell.getBoundingClientRect().right > cell.closest(".card").getBoundingClientRect().right))?.innerText ?? ""`

// shoot checks that the page fits each width, and saves it in light and dark.
func (b *tab) shoot(name string) {
	b.t.Helper()
	for size, width := range map[string]int64{"wide": 1100, "narrow": 320} {
		b.do(chromedp.EmulateViewport(width, 560, chromedp.EmulateScale(1.5)))
		if b.eval("document.documentElement.scrollWidth > innerWidth") == "true" {
			b.t.Errorf("%s is wider than %d pixels", name, width)
		}
		if cell := b.eval(spilledCell); cell != "" {
			b.t.Errorf("at %d pixels, %q spills out of its place in %s", width, cell, name)
		}
		if *screenshots == "" {
			continue
		}
		for _, scheme := range []string{"dark", "light"} {
			_, err := chromedp.Call(b.ctx, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{
				Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}},
			})
			servertest.Check(b.t, err)
			file := filepath.Join(*screenshots, name+"-"+size+"-"+scheme+".png")
			servertest.Check(b.t, os.WriteFile(file, run(b, chromedp.FullScreenshot(100)), 0o666))
		}
	}
}

// pause gives the screenshots long waits and charts with a past.
func pause(d time.Duration) {
	if *screenshots != "" {
		time.Sleep(d)
	}
}

// The file list-wide-light.png is the source of docs/guides/console.png.
func TestScreenshots(t *testing.T) {
	s := newSite(t)
	ctx := t.Context()
	b := newTab(t)
	visit := func(name, path, text string) {
		t.Helper()
		b.open(s.url + path)
		b.awaitText(text)
		b.shoot(name)
	}
	visit("login", "", "Sign in")
	visit("login-failed", "login?token=wrong", "is wrong")
	b.open(s.loginLink())
	visit("list-empty", "", "No locks are held")
	visit("search-empty", "?q=invoices", "No lock matches")
	visit("lock-empty", "lock?name=invoices", "Nobody holds")
	visit("deadlocks-empty", "deadlocks", "No deadlocks")
	visit("doctor", "doctor", "eviction")
	visit("not-found", "no/such/page", "Not Found")

	fair := &holdfast.MutexOptions{Fair: true}
	s.keep(s.client("pg_dump", "db-tools", 2210).Mutex("backup/orders-db", &holdfast.MutexOptions{TTL: 5 * time.Minute}).Lock(ctx))
	s.keep(s.client("scheduler", "app-2", 911).Election("scheduler", nil).Campaign(ctx, "app-2:8080"))
	b.open(s.url + "lock?name=billing/invoices")
	for _, host := range []string{"worker-1", "worker-2", "worker-1"} {
		lease := s.keep(s.client("invoice-run", host, 4120).Mutex("billing/invoices", fair).Lock(ctx))
		b.await(`document.querySelector(".timeline .current")`)
		time.Sleep(1500 * time.Millisecond) // gives the bars a length
		servertest.Check(t, lease.Unlock())
		b.awaitText("Nobody holds")
	}
	pause(20 * time.Second)
	s.keep(s.client("invoice-run", "worker-3", 4177).Mutex("billing/invoices", fair).Lock(ctx))
	go s.client("invoice-run", "worker-1", 4120).Mutex("billing/invoices", fair).Lock(ctx)
	go s.client("refund-job", "worker-2", 5038).Mutex("billing/invoices", fair).Lock(ctx)
	pause(40 * time.Second)
	for i, host := range []string{"app-1", "app-2", "app-3"} {
		s.keep(s.client("storefront", host, 730+i).RWMutex("catalog/prices", nil).RLock(ctx))
		s.keep(s.client("transcoder", host, 840+i).Semaphore("video/encoders", 4, nil).Acquire(ctx, 1))
	}
	go s.client("price-import", "worker-2", 5102).RWMutex("catalog/prices", nil).Lock(ctx)
	_, err := s.client("deploy", "ci-1", 77).Latch("deploy/migrations", nil).Set(ctx, 2)
	servertest.Check(t, err)
	ledger := s.client("ledger", "worker-1", 6001)
	accounts := []*holdfast.Client{ledger, s.client("payouts", "worker-2", 6002), s.client("对账服务", "worker-3", 6003)}
	pause(25 * time.Second)
	visit("list", "", "deploy/migrations")
	visit("lock", "lock?name=billing/invoices", "refund-job")
	b.click("a.danger")
	b.shoot("revoke")
	visit("semaphore", "lock?name=video/encoders", "3 of 4 permits")
	visit("leader", "lock?name=scheduler", "app-2:8080")
	visit("latch", "lock?name=deploy/migrations", "closed")
	b.click("a.danger")
	b.shoot("open")
	visit("filter-empty", "?kind=write&state=revoked", "these filters")
	visit("client-empty", "client?id=0123abcd", "holds no listed lock")

	long := strings.Repeat("long-name", 30) + "\u202e"
	s.keep(s.client(long[:90], long[:60], 1).Mutex(long, nil).Lock(ctx))
	s.keep(s.client(markup, "worker-1", 2).Mutex(markup, nil).Lock(ctx))
	_, err = ledger.Once("reports/daily", 24*time.Hour, nil).Do(ctx, func(context.Context, *holdfast.Lease) error { return nil })
	servertest.Check(t, err)
	names := []string{"accounts/1042", "accounts/2077", chinese}
	var leases []*holdfast.Lease
	for i, c := range accounts {
		leases = append(leases, s.keep(c.Mutex(names[i], nil).Lock(ctx)))
	}
	for i, c := range accounts {
		go c.Mutex(names[(i+1)%len(names)], nil).Lock(leases[i].Bind(ctx))
	}
	visit("deadlocks", "deadlocks", "A cycle of 3")
	visit("client", "client?id="+ledger.ID()[:8], "accounts/2077")
	visit("list-deadlock", "", "1 deadlock")
	visit("lock-deadlock", "lock?name="+url.QueryEscape(chinese), "part of a deadlock")
	visit("lock-long", "lock?name="+url.QueryEscape(long), `\u202e`)
	visit("once", "lock?name=reports/daily", "succeeded")
	b.click("a.danger")
	b.shoot("reset")

	s.network.Partition(driver.ErrUnavailable)
	visit("list-stale", "?q=worker", "The store is unreachable")
	s.network.Heal()
	b.awaitText("Live")
	s.offline.Store(true)
	b.awaitText("The console is unreachable")
	b.shoot("list-offline")

	s = newSite(t, func(s *site) { s.network.Partition(driver.ErrUnavailable) })
	b.open(s.loginLink())
	visit("list-unreachable", "", "The store is unreachable")
}
