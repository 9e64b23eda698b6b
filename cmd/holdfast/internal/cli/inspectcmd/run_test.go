package inspectcmd

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/testutil/fakereplica"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// withReplica calls test with a store that has the job "shop/a" on a replica that serves requests.
func withReplica(t *testing.T, test func(t *testing.T, in *jobsCommand, stderr func() string)) {
	synctest.Test(t, func(t *testing.T) {
		in, stderr := newTestInspector(t, memstore.NewServer().Store())
		fakereplica.New(t, in.Store.Client, "shop", "web-1"+record.ServesRequests).Load("a")
		test(t, &jobsCommand{inspector: *in}, stderr.String)
	})
}

// answer lets a replica take the latest request after a second, and report p.
func answer(t *testing.T, in *jobsCommand, p jobrequest.Progress) {
	time.AfterFunc(time.Second, func() {
		r, _ := jobrequest.Look(t.Context(), in.Store.Client, "shop/a", "")
		claim, _ := jobrequest.NewClaim(in.Store.Client, record.Notice{Job: r.Job, ID: r.ID}, jobrequest.Replica{ID: "x", Host: "web-1", PID: 7})
		if _, taken, err := claim.Take(t.Context()); !taken || claim.Report(t.Context(), p) != nil {
			t.Errorf("the request %+v was not answered: %v", r, err)
		}
	})
}

func TestRunExitsWithZeroOnlyAfterASuccess(t *testing.T) {
	for p, want := range map[jobrequest.Progress]int{
		{State: jobrequest.Succeeded}:                  0,
		{State: jobrequest.Failed, Code: 3}:            3,
		{State: jobrequest.Failed, Code: 256}:          exit.Unknown,
		{State: jobrequest.Interrupted}:                exit.Lost,
		{State: jobrequest.Unstarted, Code: exit.Held}: exit.Held,
		{State: jobrequest.Running}:                    exit.Unknown,
	} {
		withReplica(t, func(t *testing.T, in *jobsCommand, _ func() string) {
			answer(t, in, p)
			if err := in.requestRun(t.Context(), "shop/a"); exit.Code(err) != want {
				t.Errorf("after %+v, got %v with exit code %d, want %d", p, err, exit.Code(err), want)
			}
		})
	}
}

func TestRunPrintsAFailure(t *testing.T) {
	withReplica(t, func(t *testing.T, in *jobsCommand, stderr func() string) {
		run := func() string {
			answer(t, in, jobrequest.Progress{State: jobrequest.Failed, Code: 3, Took: time.Second, Details: "exit code 3", Output: "no\x1b table\n"})
			stdout, _ := captureStdout(t, func() error { return in.requestRun(t.Context(), "shop/a") })
			return stdout
		}
		wantText(t, run(), "| no table\n")
		wantText(t, stderr(), `the manual run of job "shop/a" failed on host "web-1" after 1s (exit code 3)`)
		in.JSON = true
		wantText(t, run(), `"state":"failed","host":"web-1","pid":7,"code":3,"took":1,"details":"exit code 3","output":"no\u001b table\n"}`)
	})
}

func TestRunFailsIfNoReplicaTakesTheRequest(t *testing.T) {
	withReplica(t, func(t *testing.T, in *jobsCommand, _ func() string) {
		wantFailure(t, in.requestRun(t.Context(), "shop/a"), exit.Unavailable, "did not start, because no replica took the request within 15s")
	})
}

func TestEndOfTheWaitWithdrawsOnlyTheCommandsOwnRequest(t *testing.T) {
	for joins, want := range map[bool]jobrequest.State{false: jobrequest.Untaken, true: jobrequest.Pending} {
		withReplica(t, func(t *testing.T, in *jobsCommand, stderr func() string) {
			if joins {
				_, _, err := jobrequest.Ask(t.Context(), in.Store.Client, "shop/a", "bob\n")
				must(t, err)
				defer func() { wantText(t, stderr(), `"bob\n" has already asked`) }()
			}
			ctx, cancel := context.WithCancel(t.Context())
			time.AfterFunc(time.Second, cancel)
			err := in.requestRun(ctx, "shop/a")
			if r, _ := jobrequest.Look(t.Context(), in.Store.Client, "shop/a", ""); r.State != want {
				t.Errorf("after %v, the request is %+v", err, r)
			}
		})
	}
}

func TestRunRefusesWhatIsNoJobOfCron(t *testing.T) {
	withReplica(t, func(t *testing.T, in *jobsCommand, _ func() string) {
		register(t, &in.inspector, "other")
		wantFailure(t, in.requestRun(t.Context(), "other"), exit.Usage, "it is not a job of holdfast cron")
		wantFailure(t, in.runJob(t.Context(), "shop/*"), exit.Usage, "one job and no pattern")
		wantFailure(t, in.runJob(t.Context(), "a"), exit.NotHeld, `did you mean "shop/a"?`)
		wantFailure(t, in.runJob(t.Context(), "shop/each"), exit.NotHeld, "--each or @reboot")
		jobs := NewJobs(in.Out)
		must(t, jobs.ParseFlags([]string{"--run", "--store=memory:"}))
		wantFailure(t, jobs.RunE(jobs, nil), exit.Usage, "no job is named")
	})
}
