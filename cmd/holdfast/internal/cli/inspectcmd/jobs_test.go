package inspectcmd

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
	"github.com/holdfast-go/holdfast/internal/testutil/jobtest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// register does what holdfast cron does when it loads an hourly job.
func register(t *testing.T, in *inspector, name string) *admin.Job {
	t.Helper()
	job := admin.Of(in.Store.Client).Job(name)
	must(t, jobtest.Register(t.Context(), in.Store.Client, name, hourly.Tick(hourly.Next(time.Now()))))
	return job
}

func runJobs(t *testing.T, in *inspector, args ...string) string {
	t.Helper()
	stdout, err := captureStdout(t, func() error { return (&jobsCommand{inspector: *in}).printJobs(t.Context(), args) })
	must(t, err)
	return stdout
}

func runLsAll(t *testing.T, in *inspector) string {
	t.Helper()
	s, err := (&lister{inspector: *in, all: true}).read(t.Context(), nil)
	must(t, err)
	return output.List(s.Entries, 0)
}

func wantText(t *testing.T, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("got\n%s\nwant %s in it", text, part)
		}
	}
}

func TestJobWithoutARunIsShown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		job := register(t, in, "k")
		wantLines(t, runJobs(t, in), `k new - _ "0 * * * *" -`)
		wantLines(t, runLsAll(t, in), `k new - - "0 * * * *" - 1h - job -`)
		wantLines(t, runJobs(t, in, "k"), "state new", "kind job", "outcome no tick has run yet", "success none on record",
			"schedule CRON_TZ=Asia/Tokyo 0 * * * *", "next 2000-01-01 10:00:00 JST (in 1h)")
		in.JSON = true
		wantText(t, runJobs(t, in, "k"), `{"name":"k","kind":"once","state":"new","schedule":"CRON_TZ=Asia/Tokyo 0 * * * *","registered_schedule":`)

		in.JSON = false
		time.Sleep(time.Hour)
		must(t, job.Report(t.Context(), holdfast.RunInfo{Tick: time.Now(), Started: time.Now(), Host: "web-1", Outcome: holdfast.RunFailed, Details: "permission denied"}))
		time.Sleep(10 * time.Minute)
		wantLines(t, runJobs(t, in), `k failed,overdue _ _ "0 * * * *" web-1`)
		stdout := runJobs(t, in, "k")
		wantLines(t, stdout, "failure 2000-01-01 10:00:00 JST (10m ago) on web-1: failed (permission denied)")
		wantLines(t, stdout, "TICK ATTEMPT OUTCOME TOOK HOST DETAILS", "2000-01-01 10:00:00 JST no start failed - web-1 permission denied")
	})
}

func TestManualSuccessEndsAFailureWhoseOutputStays(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		job := register(t, in, "k")
		runTick(t, in, "k", holdfast.RunFailed, "exit code 3")
		r, err := in.Record(t.Context(), "k")
		must(t, err)
		r.LastRun.Output = "10%\r20%\r\n\x1b[2J\u202eno\ttable\n"
		must(t, job.Report(t.Context(), r.LastRun))

		lease, err := in.Store.Client.Mutex("k", nil).Lock(t.Context())
		must(t, err)
		manual := holdfast.RunInfo{Manual: true, Token: lease.Token(), Attempt: 1, Host: "web-2", Started: time.Now(), Outcome: holdfast.RunInProgress}
		must(t, job.Report(t.Context(), manual))
		time.Sleep(time.Second)
		if list := runLsAll(t, in); strings.Count(list, "\n") != 2 || !strings.Contains(list, " job ") {
			t.Errorf("got\n%swant one row for the job and its manual run", list)
		}
		manual.Outcome, manual.Took = holdfast.RunSucceeded, time.Second
		must(t, job.Report(t.Context(), manual))
		must(t, lease.Unlock())

		wantLines(t, runJobs(t, in), `k succeeded _ _ "0 * * * *" web-2`)
		stdout := runJobs(t, in, "k")
		wantLines(t, stdout, "state succeeded")
		wantLines(t, stdout, "outcome failed after 2s (exit code 3)", "manual run 2000-01-01 09:00:02 JST (1s ago) on web-2: succeeded after 1s")
		wantLines(t, stdout, "(2000-01-01 09:00:02 JST) manual succeeded 1s web-2", "2000-01-01 09:00:00 JST 1 failed 2s _ exit code 3",
			"", "OUTPUT OF THE LAST FAILURE", "| 10%", "| 20%", "| [2Jno table")

		in.JSON = true
		wantText(t, runJobs(t, in, "k"), `"state":"failed"`, `"runs":[{"outcome":"failed"`, `"other_runs":[{"outcome":"succeeded"`, `"manual":true`, `"output":"10%\r`)
		if list := runJobs(t, in); strings.Contains(list, `"failed":true`) || strings.Contains(list, `"output"`) {
			t.Errorf("got %s, want neither failed nor output", list)
		}
	})
}

func TestOverlappingRunDoesNotHideAFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		job := register(t, in, "k")
		for _, outcome := range []holdfast.Outcome{holdfast.RunFailed, holdfast.RunInProgress} {
			time.Sleep(time.Hour)
			run := startTick(t, in, "k")
			must(t, admin.Overlap(run))
			must(t, job.Report(t.Context(), holdfast.RunInfo{Overlapping: true, Token: run.Token(), Tick: run.Tick(), Attempt: 1, Started: time.Now(), Outcome: outcome}))
		}
		wantLines(t, runJobs(t, in), `k running,failed _ _ "0 * * * *" _`)
	})
}

func TestPauseAndResume(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		change := func(pause bool) string {
			t.Helper()
			stderr.Reset()
			stdout, err := runChange(t, jobsCommand{inspector: *in, pause: pause, resume: !pause}, "k")
			must(t, err)
			return stdout + stderr.String()
		}
		runTick(t, in, "k", holdfast.RunSucceeded, "")
		wantText(t, change(true), "a run in progress finishes")
		register(t, in, "k")

		time.Sleep(150 * time.Minute)
		wantLines(t, runJobs(t, in), `k paused _ - "0 * * * *" _`)
		wantLines(t, runLsAll(t, in), `k paused _ _ "0 * * * *" _ - - job _`)
		stdout := runJobs(t, in, "k")
		wantLines(t, stdout, "paused since 2000-01-01 09:00:02 JST (2h30m ago), from _", "schedule CRON_TZ=Asia/Tokyo 0 * * * *", "overdue no")
		wantLines(t, stdout, "2000-01-01 10:00:00 JST - paused - - 2 ticks")

		wantText(t, change(false), "its next tick is 2000-01-01 12:00:00 JST")
		wantText(t, change(false), "is not paused")
		wantLines(t, runJobs(t, in), `k succeeded _ _ "0 * * * *" _`)
		time.Sleep(time.Hour)
		wantLines(t, runJobs(t, in), `k overdue _ _ "0 * * * *" _`)
		in.JSON = true
		wantText(t, change(true), `"paused":true,"paused_since":"2000-01-01T03:30:02Z"`)
	})
}

func TestUnknownJobShowsOnlyTheStartOfANameThatIsTooLong(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		jobs := &jobsCommand{inspector: *in}
		err := jobs.printJobs(t.Context(), []string{"refresh:" + strings.Repeat("x", 2000) + "secret"})
		if text := clitest.ErrorText(err); exit.Code(err) != exit.NotHeld || !strings.Contains(text, "refresh:") || strings.Contains(text, "secret") {
			t.Errorf("got %q with exit code %d", text, exit.Code(err))
		}
	})
}

func TestUnknownJobIsAnErrorThatSuggestsItsGroup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		register(t, in, "shop/report")
		register(t, in, "shop/old-report")
		pause := &jobsCommand{inspector: *in, pause: true}
		for _, err := range []error{pause.printJobs(t.Context(), []string{"report"}), pause.change(t.Context(), jobbatch.Pause, []string{"report"})} {
			if text := clitest.ErrorText(err); exit.Code(err) != exit.NotHeld || !strings.HasSuffix(text, `; did you mean "shop/report"?`) {
				t.Errorf("got %q with exit code %d", text, exit.Code(err))
			}
		}
		if list := runJobs(t, in); strings.Contains(list, "paused") {
			t.Errorf("a job was paused:\n%s", list)
		}
	})
}
