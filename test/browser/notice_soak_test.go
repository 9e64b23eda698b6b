//go:build soak

package browser

import (
	"context"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestDoubleClickShowsANoticeThatGoesWithItsState(t *testing.T) {
	s := newSite(t)
	s.record(pastJob{"report", "@yearly", "worker-1", "", "s"})
	b := newTab(t)
	b.open(s.loginLink())
	b.open(s.url + "pause?name=report")
	s.network.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{After: 200 * time.Millisecond} })
	b.eval(`document.forms[1].addEventListener("submit", e => setTimeout(() => e.submitter.click(), 150), {once: true})`)
	b.follow(chromedp.Click(chromedp.CSS("button.primary")))
	s.network.Plan(nil)
	b.awaitText("The job was paused.")
	b.want("location.search", "?name=report")

	s.record(pastJob{"other", "@yearly", "worker-1", "", "f"})
	b.await(`document.querySelector("#nav .badge")`)
	b.awaitText("The job was paused.") // It has outlasted an update.
	servertest.Check(t, admin.Of(s.client("", "app-1", 1)).Job("report").Resume(t.Context(), holdfast.Tick{}))
	b.await(`!document.body.innerText.includes("paused")`)

	b.click(`a[href^="reset"]`)
	b.click("button.destroy")
	b.awaitText("The job report was forgotten.")
	b.shoot("job-forgotten")
	s.record(pastJob{"report", "@yearly", "worker-1", "", "s"})
	b.await(`!document.body.innerText.includes("forgotten")`)

	b.click(`a[data-key="pause"]`)
	b.click("button.primary")
	b.awaitText("The confirmed jobs were paused.")
	b.do(chromedp.SendKeys(searchBox, "other"))
	b.await(`!document.body.innerText.includes("were paused")`)
}

// silentLabel marks a client whose holds the console sees as if they had missed a renewal.
const silentLabel = "silent-checkout"

func (s carelessStore) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	holds, err := s.Faulty.Inspect(ctx, name)
	for i, h := range holds {
		if h.Client.Label == silentLabel {
			holds[i].Left /= 2
		}
	}
	return holds, err
}

func TestScreenshotsOfASilentHolderAndAnOutage(t *testing.T) {
	s := newSite(t)
	checkout := s.client(silentLabel, "app-1", 4120)
	s.keep(checkout.Mutex("item:1", &holdfast.MutexOptions{TTL: time.Hour}).Lock(t.Context()))
	go s.client("refunds", "app-2", 77).Mutex("item:1", nil).Lock(t.Context())
	b := newTab(t)
	b.open(s.loginLink())
	b.awaitText("silent for")
	b.shoot("list-silent")
	b.click("tbody a.name")
	b.awaitText("A holder has been silent")
	b.do(chromedp.EmulateViewport(320, 560))
	b.want(`(document.querySelector('[data-label="Token"] code').textContent = "1799436000000000", `+spilledCell+`)`, "") // as on Redis
	b.shoot("lock-silent")
	b.click("a.danger")
	b.shoot("revoke-silent")
	b.click("button.destroy")
	b.awaitText("A silent holder cannot stop")
	b.shoot("lock-silent-revoked")
	b.click("a.danger")
	b.do(chromedp.Click(chromedp.CSS("input[name=now]")))
	b.click("button.destroy")
	b.awaitText("An earlier hold was revoked.")
	b.shoot("lock-next-holder")

	b.open(s.url + "doctor")
	b.awaitText("next check by")
	b.shoot("doctor-live")
	s.network.Partition(driver.ErrUnavailable)
	b.awaitText("The store is unreachable")
	b.shoot("doctor-outage")
	s.network.Heal()
	b.await(`!document.body.innerText.includes("unreachable")`)
}
