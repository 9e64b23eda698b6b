//go:build soak

package browser

import (
	"io"
	"net/http"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A shop is the deployment of the guide to jobs: replicas of holdfast cron and a console, on Redis.
type shop struct {
	t                 *testing.T
	dir               string // the working directory of all commands
	store, url, token string
	replicas          []*servertest.Process
}

func newShop(t *testing.T, serveFlags ...string) *shop {
	addr := servertest.Addr(t)
	s := &shop{t: t, dir: servertest.Dir(t), store: redistest.Start(t, redistest.Spec{}).URL(), url: "http://" + addr + "/", token: console.NewToken()}
	server := s.command("holdfast serve --allow-revoke --refresh 200ms --listen " + addr + " " + strings.Join(serveFlags, " "))
	server.Ready = func() error { return servertest.Listening(addr) }
	servertest.Start(t, server)
	return s
}

func (s *shop) command(line string) *servertest.Process {
	return &servertest.Process{
		Path: "/bin/sh", Args: []string{"-c", `cd "$SHOP" && exec ` + line}, Dir: servertest.Dir(s.t),
		Env: []string{
			"SHOP=" + s.dir, "HOLDFAST_STORE=" + s.store, "HOLDFAST_CONSOLE_TOKEN=" + s.token,
			"PATH=" + filepath.Dir(servertest.Command(s.t)) + ":" + os.Getenv("PATH"),
		},
	}
}

// line returns the guide's command that starts with these words.
func (s *shop) line(start string) string {
	return fromGuide(s.t, "jobs.md", `(?m)^(?:\$ )?(`+regexp.QuoteMeta(start)+`.*)$`)
}

// run runs that command, which must succeed and print the texts.
func (s *shop) run(start string, texts ...string) {
	s.t.Helper()
	p := s.command(s.line(start))
	servertest.Check(s.t, p.Run())
	for _, text := range texts {
		if !strings.Contains(p.Log(), text) {
			s.t.Errorf("%s did not print %q:\n%s", start, text, p.Log())
		}
	}
}

func (s *shop) script(name, text string) {
	servertest.Check(s.t, os.Chmod(servertest.WriteFile(s.t, s.dir, name, "#!/bin/sh", text), 0o755))
}

// lines returns the complete lines of a file, which need not exist yet.
func (s *shop) lines(name string) []string {
	text, _ := os.ReadFile(filepath.Join(s.dir, name))
	lines := strings.Split(string(text), "\n")
	return lines[:len(lines)-1]
}

// awaitSkips waits until each replica has skipped n more ticks.
func (s *shop) awaitSkips(n int) {
	s.t.Helper()
	skips := func(p *servertest.Process) int { return strings.Count(p.Log(), "skipped, because the job was paused") }
	var want []int
	for _, p := range s.replicas {
		want = append(want, skips(p)+n)
	}
	for i, p := range s.replicas {
		if !testutil.Poll(func() bool { return skips(p) >= want[i] }) {
			s.t.Fatalf("replica %d does not skip the ticks:\n%s", i, p.Log())
		}
	}
}

// awaitGauges waits until the gauges of the job report have these values.
func (s *shop) awaitGauges(failed, paused string) {
	s.t.Helper()
	var text []byte
	if !testutil.Poll(func() bool {
		req, err := http.NewRequest(http.MethodGet, s.url+"metrics", nil)
		servertest.Check(s.t, err)
		req.Header.Set("Authorization", "Bearer "+s.token)
		reply, err := http.DefaultClient.Do(req)
		servertest.Check(s.t, err)
		defer reply.Body.Close()
		text, _ = io.ReadAll(reply.Body)
		has := func(gauge, value string) bool {
			return strings.Contains(string(text), "holdfast_store_job_"+gauge+`{name="shop/report"} `+value)
		}
		return has("failed", failed) && has("paused", paused) && has("overdue", "0")
	}) {
		s.t.Fatalf("want failed %s, paused %s and overdue 0; the metrics are:\n%s", failed, paused, text)
	}
}

func TestOperatorRepairsAFailedJobAsInTheGuide(t *testing.T) {
	const cause = "ERROR: relation <b>orders</b> does not exist"
	s := newShop(t)
	crontab := fromGuide(t, "jobs.md", "```crontab\n([^`]+)")
	servertest.WriteFile(t, s.dir, "crontab", strings.Replace(crontab, "0 3 * * *", "*/4 * * * * * *", 1))
	s.script("sync.sh", "true")
	s.script("report.sh", `echo "$HOLDFAST_TICK" >>runs; [ -e repaired ] || { echo '`+cause+`' >&2; exit 3; }`)
	s.script("notify.py", `echo "$HOLDFAST_TICK|$HOLDFAST_JOB|$HOLDFAST_OUTCOME|$HOLDFAST_DETAILS|$(echo $HOLDFAST_OUTPUT)" >>alerts`)
	s.run("holdfast cron --check", "shop/report")
	for range 3 {
		s.replicas = append(s.replicas, servertest.Start(t, s.command(s.line("holdfast cron --label-output"))))
	}

	testutil.Eventually(t, "the hook has reported a failure", func() bool { return len(s.lines("alerts")) > 0 })
	if got, want := s.lines("alerts")[0], s.lines("runs")[0]+"|shop/report|failed|exit code 3|"+cause; got != want {
		t.Errorf("the hook got %q, want %q", got, want)
	}
	s.awaitGauges("1", "0")
	b := newTab(t)
	b.open(s.url + console.LoginPath(s.token))
	b.click(`#nav a[href$="jobs"]`)
	b.awaitText(cause)
	b.click(`a.name[href$="report"]`)
	const state = `document.querySelector('[data-key=job] dd').innerText`
	b.await(`document.querySelector(".output.end")?.innerText.includes("` + cause + `")`)

	s.run("holdfast jobs --pause", "a run in progress finishes")
	s.awaitSkips(1)
	b.await(state + ` == "paused failed"`)
	s.awaitGauges("1", "1")
	s.run("holdfast jobs shop/report", "| "+cause)
	b.shoot("guide-failed")

	before := len(s.lines("runs"))
	servertest.WriteFile(t, s.dir, "repaired")
	s.run("holdfast jobs --run")
	b.await(state + ` == "paused"`)
	s.awaitGauges("0", "1")
	b.awaitText(cause) // The failure stays on record.
	s.awaitSkips(2)
	if runs := len(s.lines("runs")) - before; runs != 1 {
		t.Errorf("the job ran %d times in the pause, want only the manual run", runs)
	}

	s.run("holdfast jobs --resume", "its next tick is")
	testutil.Eventually(t, "a tick has run after the pause", func() bool { return len(s.lines("runs")) > before+1 })
	b.await(state + ` == "succeeded"`)
	b.awaitText("skipped in a pause")
	b.shoot("guide-resumed")

	b.click(`a[href^="pause"]`)
	b.click("button.primary")
	b.awaitText("The job was paused.")
	s.awaitSkips(1)
	b.click(`a[href^="resume"]`)
	b.click("button.primary")
	s.awaitGauges("0", "0")

	reported := make(map[string]bool)
	for _, line := range s.lines("alerts") {
		tick, _, _ := strings.Cut(line, "|")
		if reported[tick] || !strings.Contains(line, "|failed|") {
			t.Errorf("want one report for each failed tick, and no other; got %q", s.lines("alerts"))
		}
		reported[tick] = true
	}
}
