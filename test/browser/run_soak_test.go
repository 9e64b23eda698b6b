//go:build soak

package browser

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const requestState = `document.querySelector("[data-key=request] dd")?.innerText`

// startReport starts two replicas with a job that has failed once. After the file "repaired" is
// written, a run lasts until "finish" is, and succeeds.
func (s *shop) startReport() {
	s.script("report.sh", `echo >>runs; [ -e repaired ] || { echo "the disk is full" >&2; exit 3; }; until [ -e finish ]; do sleep 0.1; done`)
	servertest.WriteFile(s.t, s.dir, "crontab", "# holdfast: --name report", "@yearly ./report.sh")
	for range 2 {
		servertest.Start(s.t, s.command("holdfast cron --keep-output shop crontab"))
	}
	if s.command("holdfast cron --keep-output --run report shop crontab").Run() == nil {
		s.t.Fatal("the job has not failed")
	}
}

func (s *shop) wantRuns(want int) {
	s.t.Helper()
	if got := len(s.lines("runs")); got != want {
		s.t.Errorf("the job has run %d times, want %d", got, want)
	}
}

func TestOperatorRunsAFailedJobAndSeesItSucceed(t *testing.T) {
	s := newShop(t, "--allow-run")
	s.startReport()
	b := newTab(t)
	b.open(s.url + console.LoginPath(s.token))
	b.click(`#nav a[href$="jobs"]`)
	b.awaitText("Replicas of shop 2 live")
	b.awaitText("the disk is full")
	b.click(`a.name[href$="report"]`)
	servertest.WriteFile(t, s.dir, "repaired")
	b.click(`a[href^="run"]`)
	b.shoot("run-confirm")
	b.follow(chromedp.DoubleClick(chromedp.CSS("button.primary")))

	b.eval("window.kept = true")
	b.await(requestState + ` == "running"`)
	b.shoot("run-running")
	servertest.WriteFile(t, s.dir, "finish")
	b.await(requestState + ` == "succeeded"`)
	b.await(`!document.querySelector("[data-key=job] .badge.bad, #nav .badge")`)
	b.want("window.kept", "true")
	b.shoot("run-succeeded")
	s.wantRuns(2)
}

func TestRunIsRefusedWithoutItsFlag(t *testing.T) {
	s := newShop(t)
	s.startReport()
	b := newTab(t)
	b.open(s.url + console.LoginPath(s.token))
	b.open(s.url + "lock?name=shop/report")
	b.awaitText("start the console with --allow-run")
	b.want(`document.querySelector('a[href^="run"]')`, "null")
	b.shoot("run-no-flag")
	b.open(s.url + "pause?name=shop/report")
	b.eval(`document.querySelector("form.dialog").action = "run"`)
	b.click("button.primary")
	b.awaitText("This console may not run jobs")
	b.shoot("run-refused")
	s.wantRuns(1)
}

func TestRunIsRefusedFromAnotherSite(t *testing.T) {
	s := newShop(t, "--allow-run")
	s.startReport()
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintf(w, `<!doctype html><form method="post" action="%srun?name=shop/report"><button>Send</button></form>`, s.url)
	}))
	defer other.Close()
	b := newTab(t)
	b.open(s.url + console.LoginPath(s.token))
	b.open(other.URL) // The browser sends the cookie from another port, but not from another host.
	b.click("button")
	b.awaitText("The request came from another site")
	b.open(strings.Replace(other.URL, "127.0.0.1", plainHost, 1))
	b.click("button")
	b.await(`document.body.dataset.page == "login"`)

	b.open(s.url + "lock?name=shop/report")
	b.awaitText("Run now")
	b.want(requestState, "undefined")
	s.wantRuns(1)
}
