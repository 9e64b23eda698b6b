//go:build unix

package commands

import (
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	slackSection        = "Alerts in Slack"
	healthchecksSection = "Report to Healthchecks"
)

// openJobsSection returns one section of the guide, with a web server that describes each request.
func openJobsSection(t *testing.T, section string, describe func(*http.Request) string) (_ *page, url string, _ <-chan string) {
	t.Helper()
	p := openPage(t, "guides/jobs.md")
	p.all = slices.DeleteFunc(p.all, func(b block) bool { return b.section != section })
	p.setenv("HOLDFAST_STORE", "sqlite:")
	requests := make(chan string, 10)
	server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { requests <- describe(r) }))
	t.Cleanup(server.Close)
	return p, server.URL, requests
}

func TestJobsGuidePostsAFailureToAWebhook(t *testing.T) {
	t.Parallel()
	p, url, requests := openJobsSection(t, slackSection, func(r *http.Request) string {
		var message struct{ Text string }
		if err := json.NewDecoder(r.Body).Decode(&message); err != nil {
			return err.Error()
		}
		return r.Header.Get("Content-Type") + "\n" + message.Text
	})
	// The python3 on the PATH may be a version manager's script, which needs other tools.
	python, err := exec.Command(p.lookPath("python3"), "-c", "import sys; print(sys.executable, end='')").Output()
	servertest.Check(t, err)
	p.link("python3", string(python))
	p.setenv("SLACK_WEBHOOK", url)
	p.sh("chmod +x " + p.file("notify.py", p.blocks("python")[0]))
	p.file("crontab", "# holdfast: --name report\n"+`@reboot echo 'no "orders" {}' >&2; exit 3`)
	p.sh("holdfast cron --keep-output --on-failure ./notify.py shop crontab >cron.log 2>&1 &")
	want := regexp.MustCompile(`^application/json\nshop/report: failed \(exit code 3\)\nTick \S+, attempt 1 on \S+\nno "orders" {}$`)
	if got := testutil.Receive(t, "the message", requests); !want.MatchString(got) {
		t.Errorf("the webhook got %q", got)
	}
}

func TestJobsGuideReportsToHealthchecks(t *testing.T) {
	t.Parallel()
	p, url, requests := openJobsSection(t, healthchecksSection, func(r *http.Request) string { return r.URL.Path })
	p.replace("https://hc-ping.com", url)
	crontab := p.rewrite(p.blocks("crontab")[0])
	if err := checkAddresses(crontab, p.own); err != nil {
		t.Fatal(err)
	}
	p.file("crontab", crontab)
	p.program("./report.sh", "true")
	p.sh("PING_KEY=key holdfast cron --run report shop crontab")
	got := []string{testutil.Receive(t, "the start", requests), testutil.Receive(t, "the end", requests)}
	if strings.Join(got, " ") != "/key/report/start /key/report" {
		t.Errorf("the monitor got %q", got)
	}
}
