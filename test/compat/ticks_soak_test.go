//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/schedule"
	"github.com/holdfast-go/holdfast/test/testutil"
)

// TestMixedTicks shares jobs between run --every of v0.2.0, which knows no ticks, and current
// clients that name them. It compares times closely, so no other test runs beside it.
func TestMixedTicks(t *testing.T) {
	for _, kind := range sampleKinds(t, v020, storeKinds, records, 3) {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			url := kind.url(t)
			old, locks := cli{v020.command(t), url}, open(t, url, holdfast.Options{})
			for name, test := range map[string]func(mixedJob){
				"released-run-counts-as-its-tick":  testReleasedRunCountsAsItsTick,
				"released-failure-is-an-attempt":   testReleasedFailureIsAnAttempt,
				"release-respects-a-tick":          testReleaseRespectsATick,
				"release-respects-a-later-attempt": testReleaseRespectsALaterAttempt,
				"release-reads-an-undone-run":      testReleaseReadsAnUndoneRun,
				"resets-work-across-versions":      testResetsWorkAcrossVersions,
				"ticks-outlast-erased-fields":      testTicksOutlastErasedFields,
			} {
				t.Run(name, func(t *testing.T) {
					t.Parallel()
					test(mixedJob{t, name, old, locks, time.Now().Add(110*time.Second - time.Hour).Truncate(time.Second)})
				})
			}
		})
	}
}

// A mixedJob is an hourly job. Its next tick is so far away that a start belongs to the current
// one, but near enough for a client to run it.
type mixedJob struct {
	t       *testing.T
	name    string
	old     cli
	locks   *holdfast.Client
	current time.Time
}

const (
	previousTick = iota - 1
	currentTick
	nextTick
)

func (j mixedJob) once(tick, attempts int) *holdfast.Once {
	at := j.current.Add(time.Duration(tick) * time.Hour)
	return j.locks.OnceAt(j.name, holdfast.Tick{Time: at, Next: at.Add(time.Hour), Schedule: "hourly"}, &holdfast.OnceOptions{Attempts: attempts})
}

func (j mixedJob) start(tick, attempts int) *holdfast.Run {
	j.t.Helper()
	run, err := j.once(tick, attempts).Start(j.t.Context())
	must(j.t, err)
	return run
}

func (j mixedJob) finish(run *holdfast.Run, outcome holdfast.Outcome) {
	j.t.Helper()
	must(j.t, errors.Join(run.Report(outcome, "details"), run.Unlock()))
}

func (j mixedJob) undo(run *holdfast.Run) {
	j.t.Helper()
	must(j.t, errors.Join(run.Undo(), run.Unlock()))
}

func (j mixedJob) wantSkipped(tick int, overtaken bool) {
	j.t.Helper()
	_, err := j.once(tick, 2).Start(j.t.Context())
	if skip, ok := errors.AsType[*holdfast.NotDueError](err); !ok || skip.Overtaken != overtaken {
		j.t.Fatalf("tick %d: Start = %v, want a skip with Overtaken = %v", tick, err, overtaken)
	}
}

// releaseRuns and releaseSkips start the released command, and check whether it ran the job.
func (j mixedJob) releaseRuns(period string) (token int64) {
	j.t.Helper()
	return j.old.run(j.t, 0, "run --json --every", period, j.name, "--", "true").token(j.t)
}

func (j mixedJob) releaseSkips() {
	j.t.Helper()
	j.old.run(j.t, 0, "run --json --every 1h", j.name, "--", "false").event(j.t, "skipped")
}

// releaseShows checks that the released command lists run as the last one, and that it dates the
// start to about the given time. It returns what is listed.
func (j mixedJob) releaseShows(run *holdfast.Run, outcome holdfast.Outcome, started time.Time) object {
	j.t.Helper()
	listed := j.old.run(j.t, 0, "ls --all --json", j.name).withField(j.t, "last_run")
	checkFields(j.t, listed, "kind=once state="+string(outcome))
	last := listed["last_run"].(object)
	checkFields(j.t, last, fmt.Sprintf("token=%v period=3600 details=details took:float64 host:string pid:float64", float64(run.Token())))
	got, err := time.Parse(time.RFC3339, last["started"].(string))
	must(j.t, err)
	if got.Sub(started).Abs() > dateTolerance {
		j.t.Errorf("the release dates the run to %v, want %v", got, started)
	}
	return last
}

const (
	dateTolerance = 2 * time.Second // etcd counts a record's age in whole seconds
	longPause     = 2 * dateTolerance
)

func testReleasedRunCountsAsItsTick(j mixedJob) {
	token := j.releaseRuns("1h")
	j.wantSkipped(currentTick, false)
	j.wantSkipped(previousTick, true)
	run := j.start(nextTick, 1)
	defer run.Unlock()
	if last := run.Previous(); last.Token != token || last.Outcome != holdfast.RunSucceeded {
		j.t.Errorf("the previous run is %+v, want a success with token %d", last, token)
	}
}

func testReleasedFailureIsAnAttempt(j mixedJob) {
	failing := j.old.start(j.t, "run --json --every 1h", j.name, "--", "sh", "-c", "cat; exit 3")
	failing.event(j.t, "started")
	standBy := make(chan *holdfast.Run, 1)
	go func() {
		run, _ := j.once(currentTick, 2).Start(j.t.Context()) // nil has no attempt
		standBy <- run
	}()
	must(j.t, failing.stdin.Close())
	failing.wait(j.t, 3)
	run := testutil.Receive(j.t, "the second attempt", standBy)
	if run.Attempt() != 2 {
		j.t.Fatalf("got attempt %d, want 2", run.Attempt())
	}
	j.finish(run, holdfast.RunFailed)
	if _, err := j.once(currentTick, 2).Start(j.t.Context()); !errors.Is(err, holdfast.ErrExhausted) {
		j.t.Errorf("a third Start = %v, want ErrExhausted", err)
	}
}

func testReleaseRespectsATick(j mixedJob) {
	run, started := j.start(currentTick, 1), time.Now()
	j.releaseSkips()
	checkFields(j.t, j.old.show(j.t, j.name)["last_run"], fmt.Sprintf("outcome=running token=%v period=3600", float64(run.Token())))
	time.Sleep(longPause)
	j.finish(run, holdfast.RunSucceeded)

	j.releaseSkips()
	if took, _ := j.releaseShows(run, holdfast.RunSucceeded, started)["took"].(float64); took < longPause.Seconds() {
		j.t.Errorf("the release says that the run took %v s, want at least %v", took, longPause)
	}
	if text := readFile(j.t, j.old.run(j.t, 66, "show", j.name).output); !strings.Contains(text, "\nevery    1h0m0s\n") {
		j.t.Errorf("the release shows\n%swant a period of an hour", text)
	}
}

func testReleaseRespectsALaterAttempt(j mixedJob) {
	j.finish(j.start(currentTick, 2), holdfast.RunFailed)
	j.releaseSkips()
	time.Sleep(longPause)
	second, started := j.start(currentTick, 2), time.Now()
	j.finish(second, holdfast.RunSucceeded)
	j.releaseSkips()
	j.releaseShows(second, holdfast.RunSucceeded, started)
}

func testReleaseReadsAnUndoneRun(j mixedJob) {
	j.undo(j.start(currentTick, 1))
	j.old.run(j.t, 66, "unlock --yes --reset", j.name) // there is no last run

	run, started := j.start(currentTick, 1), time.Now()
	j.finish(run, holdfast.RunSucceeded)
	time.Sleep(longPause)
	j.undo(j.start(nextTick, 1))
	j.releaseShows(run, holdfast.RunSucceeded, started)
	j.releaseSkips()
	j.releaseRuns(dateTolerance.String())
}

func testResetsWorkAcrossVersions(j mixedJob) {
	run := j.start(nextTick, 1)
	j.finish(run, holdfast.RunSucceeded)
	j.wantSkipped(currentTick, true)
	j.old.run(j.t, 0, "unlock --reset --token", fmt.Sprint(run.Token()), j.name)
	j.finish(j.start(currentTick, 1), holdfast.RunSucceeded)

	j.releaseSkips()
	must(j.t, j.once(currentTick, 1).Reset(j.t.Context()))
	j.releaseRuns("1h")
}

func testTicksOutlastErasedFields(j mixedJob) {
	j.finish(j.start(previousTick, 1), holdfast.RunSucceeded)
	time.Sleep(dateTolerance)
	token := j.releaseRuns("1s")
	r, err := j.locks.Record(j.t.Context(), j.name)
	if err != nil || !r.LastRun.Tick.IsZero() || len(r.Runs()) != 1 || r.LastSuccess.IsZero() || r.Overdue {
		j.t.Fatalf("Record = %+v, %v; want only the release's success", r, err)
	}

	j.wantSkipped(previousTick, true)
	j.wantSkipped(currentTick, false)
	j.finish(j.start(nextTick, 1), holdfast.RunFailed)
	r, err = j.locks.Record(j.t.Context(), j.name)
	if runs := r.Runs(); err != nil || len(runs) != 2 || runs[0].Tick.IsZero() || runs[1].Token != token || r.LastSuccess.IsZero() {
		j.t.Errorf("Record = %+v, %v; want a tick after the release's success", r, err)
	}
}

// v0.3.0 knows neither L, nor a starting run, nor a reported interruption.
func TestReleaseRespectsNewerRuns(t *testing.T) {
	for _, kind := range sampleKinds(t, v030, storeKinds, records, 2) {
		url := kind.url(t)
		old, locks := cli{v030.command(t), url}, open(t, url, holdfast.Options{})
		// Both schedules have the same tick, which is months from the next.
		month := []int{1, 7}[(time.Now().Month()+8)%12/6]
		tick := schedule.MustParse(fmt.Sprintf("CRON_TZ=UTC 0 0 L %d *", month)).Tick(time.Now())
		spec := fmt.Sprintf("CRON_TZ=UTC 0 0 31 %d *", month)
		run, err := locks.OnceAt("job", tick, &holdfast.OnceOptions{Setup: time.Hour}).Start(t.Context())
		must(t, err)
		old.run(t, 0, "run --json --schedule", spec, "job", "--", "false").event(t, "skipped")
		must(t, errors.Join(run.Report(holdfast.RunInterrupted, "stopped"), run.Unlock()))
		old.run(t, 73, "run --json --schedule", spec, "job", "--", "false")
		checkFields(t, old.run(t, 0, "ls --all --json", "job").withField(t, "last_run"), "state=interrupted")
		checkFields(t, old.run(t, 0, "run --json --attempts 2 --schedule", spec, "job", "--", "true").event(t, "acquired"), "attempt=2")
	}
}
