//go:build soak

package browser

import (
	"strconv"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestOperatorSeesTheReplicasAndPausesTheirGroup(t *testing.T) {
	s := newShop(t)
	const report, sync = "# holdfast: --name report\n*/2 * * * * * * echo hunter2 >>runs", "*/2 * * * * * * echo hunter2 >>runs"
	servertest.WriteFile(t, s.dir, "crontab", report, sync)
	servertest.WriteFile(t, s.dir, "other", "*/2 * * * * * * echo >>other-runs")
	for range 2 {
		s.replicas = append(s.replicas, servertest.Start(t, s.command("holdfast cron shop crontab")))
	}
	servertest.Start(t, s.command("holdfast cron other other"))

	b := newTab(t)
	b.open(s.url + console.LoginPath(s.token))
	b.click(`#nav a[href$="jobs"]`)
	b.awaitText("Replicas of shop 2 live")
	b.awaitText("Replicas of other 1 live")
	for _, p := range s.replicas {
		b.awaitText("pid " + strconv.Itoa(p.Pid()) + "\tlive")
	}
	b.awaitText("crontab:2")
	b.awaitText("crontab:3")
	b.want(`document.body.innerHTML.includes("hunter2")`, "false")
	b.shoot("replicas")

	b.click(`.replicas a[href*="shop"]`)
	b.click(`a[href^="pause-jobs"]`)
	b.awaitText("Pause 2 jobs?")
	b.click("button.primary")
	b.awaitText("The confirmed jobs were paused.")
	s.awaitSkips(2)
	runs, others := len(s.lines("runs")), len(s.lines("other-runs"))
	testutil.Eventually(t, "the other group has run twice", func() bool { return len(s.lines("other-runs")) >= others+2 })
	if n := len(s.lines("runs")) - runs; n > 0 {
		t.Errorf("the group had %d runs in its pause", n)
	}

	b.click(`a[href^="resume-jobs"]`)
	b.click("button.primary")
	testutil.Eventually(t, "the group runs again", func() bool { return len(s.lines("runs")) > runs })

	for _, p := range s.replicas {
		servertest.Check(t, p.Stop())
	}
	b.awaitText("The group shop has no live replica.")
	b.open(s.url + "jobs")
	b.do(chromedp.SendKeys(`select[name=state]`, "abandoned"))
	b.awaitText("Forget 2 jobs…")
	b.click(`a[href^="forget-jobs"]`)
	b.click("button.destroy")
	b.awaitText("The confirmed jobs were forgotten.")
	b.open(s.url)
	b.awaitText("other/")
	if text := b.eval("document.body.innerText"); strings.Contains(text, "shop") {
		t.Errorf("the overview still has the group:\n%s", text)
	}
}
