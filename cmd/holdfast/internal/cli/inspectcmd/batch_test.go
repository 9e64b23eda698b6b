package inspectcmd

import (
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobbatch"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func runChange(t *testing.T, in jobsCommand, args ...string) (string, error) {
	t.Helper()
	action, err := in.action()
	must(t, err)
	return captureStdout(t, func() error { return in.change(t.Context(), action, args) })
}

func wantFailure(t *testing.T, err error, code int, text string) {
	t.Helper()
	if exit.Code(err) != code || !strings.Contains(clitest.ErrorText(err), text) {
		t.Errorf("got %v with exit code %d, want %q with %d", err, exit.Code(err), text, code)
	}
}

func TestPatternChangesItsJobsOnlyAfterConfirmation(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		replica := fakereplica.New(t, in.Store.Client, "shop", "web-1").Load("a", "b", "php-5c7923e0d5")
		register(t, in, "other/a")
		inState := func(state string) string { return runCommand(t, jobsCommand{inspector: *in, state: state}) }

		_, err := runChange(t, jobsCommand{inspector: *in, pause: true}, "shop/*")
		wantFailure(t, err, exit.Usage, "this would pause 3 jobs, and confirmation needs a terminal; use --yes")
		wantNames(t, stderr.String(), "shop/a shop/b shop/php-5c7923e0d5")
		_, err = runChange(t, jobsCommand{inspector: *in, forget: true}, "shop/a")
		wantFailure(t, err, exit.Usage, "this would forget 1 job")
		_, err = runChange(t, jobsCommand{inspector: *in, pause: true, yes: true}, "shpo/*")
		wantFailure(t, err, exit.NotHeld, `no job matches "shpo/*"`)
		wantNames(t, inState("paused"), "")

		_, err = runChange(t, jobsCommand{inspector: *in, pause: true, yes: true}, "shop/*")
		must(t, err)
		wantText(t, stderr.String(), `job "shop/b" was paused`)
		wantNames(t, inState("paused"), "shop/a shop/b shop/php-5c7923e0d5")
		_, err = runChange(t, jobsCommand{inspector: *in, resume: true, yes: true}, "*/?")
		must(t, err)
		wantNames(t, inState("paused"), "shop/php-5c7923e0d5")

		time.Sleep(time.Second)
		replica.Load("a")
		for _, want := range []int{2, 0} {
			forget := jobsCommand{inspector: *in, forget: true, yes: true, state: "removed"}
			forget.JSON = true
			stdout, err := runChange(t, forget)
			must(t, err)
			if got := strings.Count(stdout, `"state":"forgotten"`); got != want {
				t.Errorf("got %d forgotten jobs, want %d:\n%s", got, want, stdout)
			}
		}
		wantNames(t, runJobs(t, in), "other/a shop/a")
	})
}

func TestWindowPointsOutAnEarlierPause(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		fakereplica.New(t, in.Store.Client, "shop", "web-1").Load("broken", "sync")
		must(t, admin.Of(in.Store.Client).Job("shop/broken").Pause(t.Context()))
		time.Sleep(5 * time.Hour)
		_, err := runChange(t, jobsCommand{inspector: *in, pause: true, yes: true}, "shop/*")
		must(t, err)
		wantText(t, stderr.String(), `job "shop/broken" is paused already`)

		time.Sleep(time.Hour)
		stderr.Reset()
		_, err = runChange(t, jobsCommand{inspector: *in, resume: true}, "shop/*")
		wantFailure(t, err, exit.Usage, "this would resume 2 jobs")
		wantLines(t, stderr.String(), "NAME STATE PAUSED FOR FROM", "shop/broken paused 6h _", "shop/sync paused 1h _")
	})
}

func TestNameWithAWildcardPausesOnlyThatJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, _ := newTestInspector(t, memstore.NewServer().Store())
		register(t, in, "report*")
		register(t, in, "reports")
		_, err := runChange(t, jobsCommand{inspector: *in, pause: true}, "report*")
		must(t, err)
		wantNames(t, runCommand(t, jobsCommand{inspector: *in, state: "paused"}), "report*")
	})
}

func TestFailureOfOneJobIsReportedAndStopsNoOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		first := register(t, in, "a")
		register(t, in, "b")
		listed, err := in.readJobs(t.Context(), nameMatcher(nil))
		must(t, err)
		must(t, first.Pause(t.Context()))
		register(t, in, "c")
		err = (&jobsCommand{inspector: *in}).changeAll(t.Context(), jobbatch.Forget, listed.jobs)
		wantFailure(t, err, exit.Held, "forgotten: 1 of 2 jobs; failed: 1; not tried: 0")
		wantText(t, stderr.String(), `cannot forget job "a": it has changed since it was listed`)
		wantNames(t, runJobs(t, in), "a c")
	})
}

func TestUnclearSelectionIsRefused(t *testing.T) {
	for line, want := range map[string]string{
		"--forget --yes":          "no job is named",
		"--forget --yes --state=": `unknown --state ""`,
		"--state failed,gone":     `unknown --state "gone"; use one of problem, overdue`,
		"--pause --resume a":      "--pause and --resume cannot be used together",
		"--replicas --forget a":   "--forget and --replicas cannot be used together",
	} {
		out, _ := clitest.NewPrinter()
		c := NewJobs(out)
		c.SetOut(io.Discard)
		c.SetErr(io.Discard)
		c.SetArgs(append(strings.Fields(line), "--store", "sqlite://"+t.TempDir()+"/locks.db"))
		wantFailure(t, c.Execute(), exit.Usage, want)
	}
}
