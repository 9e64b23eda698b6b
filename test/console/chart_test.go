package console_test

import (
	"regexp"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
)

func TestChartsShowTheLastHourWithGapsForOutages(t *testing.T) {
	inBubble(t, func(e *env) {
		wantLines := func(page reply, holders, waiters string) {
			e.Helper()
			lines := regexp.MustCompile(`class="line" d="([^"]*)"`).FindAllStringSubmatch(page.Body.String(), -1)
			if len(lines) != 2 || lines[0][1] != holders || lines[1][1] != waiters {
				e.Errorf("the charts have %q, want %s and %s", lines, holders, waiters)
			}
		}
		e.hold("backup", "")
		e.start(console.Options{Refresh: 10 * time.Second})
		e.pass(195 * time.Second)
		brief := e.hold("brief", "")
		e.queue("backup", "")
		e.pass(100 * time.Second)
		e.check(brief.Unlock())
		e.network.Partition(driver.ErrUnavailable)
		e.pass(200 * time.Second)
		e.network.Heal()
		e.pass(505 * time.Second)
		page := e.get("/").shows("Holders peak of 2 near 00:03:20 UTC 00:00:00 UTC now", "Waiters peak of 1")
		wantLines(page, "M0 50V50H200V0H300M500 50V50H1000", "M0 100V100H200V0H300M500 0V0H1000")

		e.pass(time.Hour)
		wantLines(e.get("/").shows("Holders peak of 1", "00:16:40 UTC now"), "M0 0V0H1000", "M0 0V0H1000")

		e.startWithoutCountOf("backup")
		wantLines(e.get("/").shows("now Waiters unknown"), "M0 0V0H1000", "")
	})
}
