//go:build soak

package browser

import (
	"context"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// plainHost leads to the test's server. Unlike 127.0.0.1 it is not a secure context, so the
// browser treats it as it does a console on another machine without TLS.
const plainHost = "console.test"

// A tab is a page in a browser of its own. Its methods fail the test on an error.
type tab struct {
	t   *testing.T
	ctx context.Context
}

func newTab(t *testing.T) *tab {
	opts := []chromedp.ExecAllocatorOption{
		chromedp.ExecPath(servertest.Program(t, "HOLDFAST_CHROMIUM", "chromium", "chromium-browser", "google-chrome")),
		chromedp.Flag("host-resolver-rules", "MAP "+plainHost+" 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1"),
		chromedp.Flag("no-sandbox", os.Geteuid() == 0), // Chromium needs it to run as root
	}
	for _, flag := range []string{
		"headless", "hide-scrollbars", "no-first-run", "no-proxy-server", "disable-gpu", "disable-quic", "disable-sync",
		"disable-background-networking", "disable-component-update", "disable-dev-shm-usage",
	} {
		opts = append(opts, chromedp.Flag(flag, true))
	}
	ctx, stop := chromedp.NewExecAllocator(context.Background(), opts...)
	t.Cleanup(stop)
	ctx, closeTab := chromedp.NewContext(ctx)
	t.Cleanup(closeTab)
	servertest.Check(t, chromedp.Do(ctx))
	servertest.Check(t, chromedp.Listen(ctx, func(event any) {
		switch e := event.(type) {
		case *page.EventJavascriptDialogOpening:
			t.Errorf("the page opened a dialog: %s", e.Message)
		case *runtime.EventExceptionThrown:
			t.Errorf("the script failed: %+v", e.ExceptionDetails.Exception)
		case *log.EventEntryAdded:
			if strings.Contains(e.Entry.Text, "Content Security Policy") {
				t.Errorf("the page violates its policy: %s", e.Entry.Text)
			}
		}
	}))
	b := &tab{t, ctx}
	b.do(chromedp.EmulateViewport(1200, 700))
	return b
}

func run[T any](b *tab, action chromedp.Action[T]) T {
	b.t.Helper()
	ctx, cancel := context.WithTimeout(b.ctx, testutil.Timeout)
	defer cancel()
	result, err := chromedp.Run(ctx, action)
	servertest.Check(b.t, err)
	return result
}

func (b *tab) do(steps ...chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	run(b, chromedp.Steps(steps...))
}

func (b *tab) open(url string) {
	b.t.Helper()
	b.do(chromedp.Navigate(url))
}

// follow runs a step that loads another page.
func (b *tab) follow(step chromedp.Action[chromedp.Void]) {
	b.t.Helper()
	b.eval("window.left = true")
	b.do(step)
	b.await(`!window.left && document.readyState == "complete"`)
}

func (b *tab) click(selector string) {
	b.t.Helper()
	b.follow(chromedp.Click(chromedp.CSS(selector)))
}

func (b *tab) eval(expression string) string {
	b.t.Helper()
	return run(b, chromedp.Evaluate[string]("String("+expression+")"))
}

// await waits until the expression is true. It outlasts a navigation.
func (b *tab) await(expression string) {
	b.t.Helper()
	if !testutil.Poll(func() bool {
		ok, err := chromedp.Run(b.ctx, chromedp.Evaluate[bool]("Boolean("+expression+")"))
		return err == nil && ok
	}) {
		b.t.Fatalf("%s is not true on this page:\n%s", expression, b.eval("document.body.innerText"))
	}
}

// awaitText waits until the text is visible.
func (b *tab) awaitText(text string) {
	b.t.Helper()
	b.await("document.body.innerText.includes(" + strconv.Quote(text) + ")")
}

// awaitLocks waits until the list has exactly these names.
func (b *tab) awaitLocks(names ...string) {
	b.t.Helper()
	b.await(`[...document.querySelectorAll("tbody .name")].map(e => e.textContent).join() == ` + strconv.Quote(strings.Join(names, ",")))
}

func (b *tab) want(expression, want string) {
	b.t.Helper()
	if got := b.eval(expression); got != want {
		b.t.Errorf("%s = %q, want %q", expression, got, want)
	}
}
