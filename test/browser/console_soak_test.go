//go:build soak

package browser

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	markup  = "<img src=x onerror=alert(1)>"
	chinese = "订单/每日结算"

	searchBox = chromedp.CSS("input[name=q]")
)

// work holds the named lock until it is told to stop, and then sends the reason.
func work(s *site, name string) <-chan error {
	lease := s.keep(s.client(name, "worker-1", 100).Mutex(name, nil).Lock(s.t.Context()))
	stopped := make(chan error, 1)
	context.AfterFunc(lease.Context(), func() {
		_ = lease.Unlock()
		stopped <- context.Cause(lease.Context())
	})
	return stopped
}

func TestWatchSearchAndRevoke(t *testing.T) {
	s := newSite(t)
	b := newTab(t)
	b.open(s.loginLink())
	b.want("location.href", s.url)
	b.want("document.cookie", "")
	b.awaitText("No locks are held")

	b.eval("window.loadedOnce = true")
	stopped := map[string]<-chan error{markup: work(s, markup), chinese: work(s, chinese)}
	other := work(s, "backup")
	b.awaitLocks(markup, "backup", chinese)
	b.want("window.loadedOnce", "true")

	for name, typed := range map[string]string{markup: "<IMG", chinese: "结算"} {
		b.do(chromedp.SendKeys(searchBox, typed))
		b.awaitLocks(name)
		b.want("document.images.length", "0")

		b.click("tbody a.name")
		b.want(`document.querySelector("h1").textContent`, name)
		b.want("document.images.length", "0")
		b.click("a.danger")
		b.awaitText("Revoke this hold?")
		b.want("document.images.length", "0")
		if len(stopped[name]) > 0 {
			t.Fatal("the holder stopped before the confirmation")
		}
		b.click("button.destroy")
		if err := testutil.Receive(t, "the holder's end", stopped[name]); !errors.Is(err, holdfast.ErrRevoked) {
			t.Errorf("the holder of %s stopped with %v, want ErrRevoked", name, err)
		}
		b.awaitText("hold was revoked.")
		b.awaitText("Nobody holds this lock.")
		b.await(`document.querySelector(".timeline .ended")`)
		b.click(".back a")
	}
	b.awaitLocks("backup")
	if len(other) > 0 {
		t.Errorf("another holder stopped: %v", <-other)
	}
}

// The forms work over plain HTTP to another machine, where a browser sends no Sec-Fetch-Site.
func TestLoginFormAndLogout(t *testing.T) {
	s := newSite(t)
	root := strings.Replace(s.url, "127.0.0.1", plainHost, 1)
	b := newTab(t)
	b.open(root + "login?token=wrong")
	b.awaitText("That token is wrong.")
	b.want("location.href", root+"login")

	b.open(root + "lock?name=a%2Fb")
	b.follow(chromedp.SendKeys(chromedp.CSS("#token"), s.token+kb.Enter))
	b.want("location.href", root+"lock?name=a%2Fb")
	b.awaitText("Nobody holds this lock.")

	b.click("header button")
	b.open(root)
	b.awaitText("Sign in to the console")
}

func TestTwoConsolesOnOneHost(t *testing.T) {
	first, second := newSite(t), newSite(t)
	b := newTab(t)
	b.open(first.loginLink())
	b.open(second.url)
	b.awaitText("Sign in to the console")
	b.open(second.loginLink())
	b.open(first.url)
	b.awaitText("No locks are held")
}

func TestUpdatesKeepTheVisitorsPlace(t *testing.T) {
	s := newSite(t)
	client := s.client("batch", "worker-1", 100)
	for i := range 40 {
		s.keep(client.Mutex(fmt.Sprintf("job-%02d", i), nil).Lock(t.Context()))
	}
	b := newTab(t)
	b.open(s.loginLink())
	b.open(s.url + "?sort=-waiters")
	b.eval(`document.body.dispatchEvent(new KeyboardEvent("keydown", {key: "/", bubbles: true}))`)
	b.do(chromedp.KeyEvent("job"))
	b.await(`location.search == "?q=job&sort=-waiters"`)
	s.keep(client.Mutex("job-40", nil).Lock(t.Context()))
	b.awaitText("41 locks")
	b.want("[document.activeElement.name, document.activeElement.value]", "q,job")

	// A waiter moves the row that has the focus and the selection to the top.
	b.eval(`(window.link = document.querySelector('[data-key="job-05"] a'), link.focus(), getSelection().selectAllChildren(link), scrollTo(0, 150))`)
	go s.client("late", "worker-2", 200).Mutex("job-05", &holdfast.MutexOptions{Fair: true}).Lock(t.Context())
	b.await(`document.querySelector("tbody tr").dataset.key == "job-05"`)
	b.want("[document.activeElement == link, getSelection(), scrollY]", "true,job-05,150")
	b.want(`[...document.querySelectorAll("tbody tr")].slice(1, 7).map(r => r.dataset.key.slice(4))`, "00,01,02,03,04,06")
}

func TestStaleDataIsMarked(t *testing.T) {
	s := newSite(t)
	work(s, "backup")
	b := newTab(t)
	b.open(s.loginLink())
	b.awaitLocks("backup")
	const status = `document.getElementById("status").innerText`

	s.network.Partition(driver.ErrUnavailable)
	b.awaitText("The store is unreachable.")
	b.await(status + `.startsWith("Stale")`)
	b.awaitLocks("backup")
	s.network.Heal()
	b.await(status + `.startsWith("Live")`)

	s.offline.Store(true)
	b.awaitText("The console is unreachable.")
	b.await(status + `.startsWith("Stale")`)
	b.awaitLocks("backup")
	s.offline.Store(false)
	b.await(status + `.startsWith("Live") && !document.body.innerText.includes("unreachable")`)
}

func TestKeyboardWithoutJavaScript(t *testing.T) {
	s := newSite(t)
	work(s, "backup")
	stopped := work(s, chinese)
	b := newTab(t)
	_, err := chromedp.Call(b.ctx, emulation.SetScriptExecutionDisabled, emulation.SetScriptExecutionDisabledParams{Value: true})
	servertest.Check(t, err)
	testutil.Eventually(t, "the console lists both locks", func() bool {
		b.open(s.loginLink())
		return strings.Contains(b.eval("document.body.innerText"), "2 locks")
	})
	b.want("document.body.className", "")

	press := func(selector, keys string) {
		t.Helper()
		for tabs := 0; b.eval(fmt.Sprintf("document.activeElement.matches(%q)", selector)) != "true"; tabs++ {
			if tabs == 30 {
				t.Fatalf("the tab key does not reach %s", selector)
			}
			b.do(chromedp.KeyEvent(kb.Tab))
		}
		b.follow(chromedp.KeyEvent(keys + kb.Enter))
	}
	press(string(searchBox), "订单")
	b.awaitLocks(chinese)
	press("tbody a.name", "")
	press("a.danger", "")
	press("button.destroy", "")
	if err := testutil.Receive(t, "the holder's end", stopped); !errors.Is(err, holdfast.ErrRevoked) {
		t.Errorf("the holder stopped with %v, want ErrRevoked", err)
	}
}

func TestTimesAreLocalWithUTCOnHover(t *testing.T) {
	s := newSite(t)
	b := newTab(t)
	_, err := chromedp.Call(b.ctx, emulation.SetTimezoneOverride, emulation.SetTimezoneOverrideParams{TimezoneID: "Asia/Kathmandu"})
	servertest.Check(t, err)
	b.open(s.loginLink())
	const element = `document.querySelector("#status time")`
	for range 2 { // as loaded, and as updated
		hover, text, _ := strings.Cut(b.eval("["+element+".title, "+element+".textContent]"), ",")
		at, err := time.Parse(time.DateTime+" UTC", hover)
		servertest.Check(t, err)
		if want := at.Add(5*time.Hour+45*time.Minute).Format(time.TimeOnly) + " GMT+5:45"; !strings.HasSuffix(text, want) {
			t.Errorf("%s is shown as %s, want %s", hover, text, want)
		}
		b.await(fmt.Sprintf("%s.title != %q", element, hover))
	}
}
