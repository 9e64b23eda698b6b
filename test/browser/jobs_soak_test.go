//go:build soak

package browser

import (
	"encoding/json"
	"fmt"
	"net/url"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/chromedp/chromedp"
	"github.com/chromedp/chromedp/kb"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/schedule"
)

type stoppedClock time.Time

func (c stoppedClock) Now() time.Time { return time.Time(c) }

// A pastJob describes the runs of a job up to its latest tick.
type pastJob struct {
	name, spec, host, details string

	// ticks has a letter for each tick: s succeeded, f failed, r failed and then succeeded,
	// i was interrupted, p is in progress, and - had no run.
	ticks string
}

func (s *site) record(j pastJob) {
	s.t.Helper()
	sched := schedule.MustParse(j.spec)
	tick := sched.Tick(time.Now())
	for range len(j.ticks) - 1 {
		tick = sched.Tick(tick.Previous)
	}
	c := s.client("cron", j.host, 4120)
	for _, letter := range j.ticks {
		for _, attempt := range strings.NewReplacer("r", "fs", "-", "").Replace(string(letter)) {
			opts := &holdfast.OnceOptions{Attempts: 2, Clock: stoppedClock(tick.Time)}
			run, err := c.OnceAt(j.name, tick, opts).Start(s.t.Context())
			servertest.Check(s.t, err)
			switch attempt {
			case 's':
				servertest.Check(s.t, run.Report(holdfast.RunSucceeded, ""))
			case 'f':
				servertest.Check(s.t, run.Report(holdfast.RunFailed, j.details))
			case 'p':
				s.keep(run.Lease, nil)
				continue
			}
			servertest.Check(s.t, run.Unlock())
		}
		tick = sched.Tick(tick.Next)
	}
	s.setHost(j.name, j.host)
}

// setHost replaces this machine's name in the record of a job.
func (s *site) setHost(name, host string) {
	s.t.Helper()
	store := drivertest.NewFaulty(s.store.Store())
	v, err := store.Get(s.t.Context(), name)
	servertest.Check(s.t, err)
	quoted, err := json.Marshal(host)
	servertest.Check(s.t, err)
	data := regexp.MustCompile(`"host":"[^"]*"`).ReplaceAllLiteral(v.Data, append([]byte(`"host":`), quoted...))
	_, err = store.Put(s.t.Context(), driver.Put{Name: name, IfAtMost: v.Version, Version: v.Version + 1, Data: data})
	servertest.Check(s.t, err)
}

func TestJobsPageKeepsOpenRunsAndSearch(t *testing.T) {
	s := newSite(t)
	s.record(pastJob{"report", "@yearly", "worker-1", "the disk is full", "fs"})
	b := newTab(t)
	b.open(s.loginLink())
	b.click(`#nav a[href$="jobs"]`)
	b.awaitText("1 succeeded, 1 failed")
	const showsDetails = `document.body.innerText.includes("the disk is full")`
	b.want(showsDetails, "false")
	b.eval(`document.querySelector("summary").focus()`)
	b.do(chromedp.KeyEvent(kb.Enter))
	b.await(showsDetails)

	s.record(pastJob{"backup", "@yearly", "worker-1", "", "f"})
	b.await(`document.querySelector(".jobs li").dataset.key == "backup"`)
	b.want(`[...document.querySelectorAll("details")].map(d => d.open)`, "false,true")
	b.want("document.activeElement.nodeName", "SUMMARY")

	b.do(chromedp.SendKeys(searchBox, "REP"))
	b.awaitText("1 job")
	b.want("location.href", s.url+"jobs?q=REP")
}

func TestDozenHealthyJobsFitALaptopsScreen(t *testing.T) {
	s := newSite(t)
	for _, group := range []string{"billing", "production-shop", "search"} {
		var names []string
		for i := range 4 {
			names = append(names, fmt.Sprint("send-reminders.sh-5c7923e0d", i))
			s.record(pastJob{group + "/" + names[i], "CRON_TZ=Europe/Berlin 30 2 * * *", "worker-1", "", strings.Repeat("s", 20)})
		}
		replica := fakereplica.New(t, s.client("cron", "worker-1", 7), group, "worker-1")
		replica.Schedule = schedule.MustParse("CRON_TZ=Europe/Berlin 30 2 * * *")
		replica.Load(names...)
	}
	b := newTab(t)
	b.open(s.loginLink())
	b.open(s.url + "jobs")
	b.await(`document.querySelectorAll(".origin").length == 12`)
	b.shoot("jobs-dozen")
	b.do(chromedp.EmulateViewport(1360, 768-100)) // The browser's own bars take some of the screen.
	b.want(`[...document.querySelectorAll(".jobs li")].filter(job => job.getBoundingClientRect().bottom <= innerHeight).length`, "12")
}

// The file jobs-wide-light.png is the source of docs/guides/console-jobs.png.
func TestScreenshotsOfJobs(t *testing.T) {
	s := newSite(t)
	b := newTab(t)
	b.open(s.loginLink())
	visit := func(name, path, text string) {
		t.Helper()
		b.open(s.url + path)
		b.awaitText(text)
		b.shoot(name)
	}
	openRuns := func(name string) {
		t.Helper()
		b.eval(`document.querySelectorAll("details").forEach(d => d.open = true)`)
		b.shoot(name)
	}
	visit("jobs-empty", "jobs", "No job is on record")

	const refused = "exit code 1: connect to db-2:5432: connection refused"
	for _, j := range []pastJob{
		{"backup/orders-db", "CRON_TZ=Europe/Berlin 30 2 * * *", "db-tools", refused, "sssssssssssssssss---"},
		{"billing/invoices", "CRON_TZ=UTC @hourly", "worker-1", refused, "ssssssrsssss--sssff"},
		{"search/reindex", "CRON_TZ=UTC 0 */6 * * *", "worker-2", refused, "ssssi"},
		{"mail/digest", "CRON_TZ=America/New_York 0 8 * * mon-fri", "app-2", refused, "ssssssssfp"},
		{"cache/warm", "CRON_TZ=UTC */15 * * * *", "app-1", refused, strings.Repeat("s", 25)},
		{"video/cleanup", "CRON_TZ=UTC @daily", "app-3", refused, "sssisssssssp"},
	} {
		s.record(j)
	}
	run, err := s.client("cron", "app-1", 7).Once("zones/refresh", 24*time.Hour, nil).Start(t.Context())
	servertest.Check(t, err)
	servertest.Check(t, run.Report(holdfast.RunSucceeded, ""))
	servertest.Check(t, run.Unlock())
	for _, host := range []string{"worker-1", "worker-2"} {
		replica := fakereplica.New(t, s.client("cron", host, 7), "billing", host).Load("invoices", "export")
		replica.Load("invoices", "reminders")
	}
	visit("jobs", "jobs", "billing/reminders")
	b.do(chromedp.EmulateViewport(1100, 560))
	b.want(`[...document.querySelectorAll(".jobs dl > :last-child dd")].filter(tick => tick.offsetHeight > 25).length`, "0") // none wraps
	visit("jobs-in-list", "", "zones/refresh")
	visit("job", "lock?name=billing/invoices", "2 ticks had no run")

	c := s.client("cron", "worker-1", 7)
	r, err := admin.Of(c).Record(t.Context(), "billing/invoices")
	servertest.Check(t, err)
	r.LastRun.Output = strings.Repeat("invoice\tsent\n", 40) + markup + "\nERROR: relation orders does not exist\n"
	servertest.Check(t, admin.Of(c).Job(r.Name).Report(t.Context(), r.LastRun))
	servertest.Check(t, admin.Of(c).Job(r.Name).Pause(t.Context()))
	visit("job-paused", "lock?name=billing/invoices", "Replicas of billing")
	b.want("document.images.length", "0")
	visit("job-pause", "pause?name=cache/warm", "never made up")
	visit("job-reset", "reset?name=billing/invoices", "pause ends")
	b.open(s.url + "jobs?q=mail")
	openRuns("jobs-open")

	long := "x" + strings.Repeat("long-name", 30) + "\u202e"
	minutes := strings.Repeat("0,", 300) + "0"
	s.record(pastJob{long, "CRON_TZ=America/Argentina/ComodRivadavia " + minutes + " * * * *", long, strings.Repeat(long, 14), "s-f-f--"})
	s.record(pastJob{"x" + markup + chinese, "@daily", markup, markup + "\n\x1b[31m\u202eשלום " + chinese, "ff"})
	s.record(pastJob{"x-every-other", "@daily", "app-1", "", strings.Repeat("s-", 20) + "-"})
	visit("jobs-hostile", "jobs?q=x", "x-every-other")
	b.open(s.url + "jobs?q=xlong")
	openRuns("jobs-long-open")
	b.open(s.url + "jobs?q=onerror")
	openRuns("jobs-markup-open")
	b.want("document.images.length", "0")
	group := "x" + markup + strings.Repeat("w", 60)
	for _, job := range []string{"a", "b"} {
		fakereplica.New(t, c, group, job+long).Load(job).Wait(job, markup+long)
	}
	fakereplica.New(t, c, group+"-gone", markup).Load("php-5c7923e0d5").Stop()
	visit("jobs-replicas", "jobs?q=wwww", "has no live replica")
	b.want("document.images.length", "0")
	visit("list-abandoned", "", "has no live replica")
	visit("jobs-pause", "pause-jobs?q=x", " jobs?")
	visit("job-long", "lock?name="+url.QueryEscape(long), "Details of the last run")
}
