//go:build linux || darwin || freebsd

package compat

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// A listedJob is what show prints about a job beside its last run.
type listedJob struct {
	Schedule    string    `json:",omitempty"`
	LastSuccess time.Time `json:"last_success"`
	Runs        []listedAttempt
}

type listedAttempt struct {
	Outcome, Details, Host string
	Token                  int64
	Attempt                int
	Tick, Due, Started     time.Time `json:",omitzero"`
}

// storedParts returns the runs without the times that a reader derives from a record's age.
func storedParts(runs []listedAttempt) (stored []listedAttempt) {
	for i, r := range runs {
		r.Tick, r.Due, r.Started = r.Tick.UTC(), r.Due.UTC(), r.Started.UTC()
		if i == 0 {
			r.Started = time.Time{}
		}
		if r.Tick.IsZero() {
			r.Due = time.Time{}
		}
		stored = append(stored, r)
	}
	return stored
}

func checkJob(t *testing.T, c *holdfast.Client, name string, want listedJob) {
	r, err := admin.Of(c).Record(t.Context(), name)
	must(t, err)
	var got []listedAttempt
	for _, run := range r.Runs() {
		got = append(got, listedAttempt{string(run.Outcome), run.Details, run.Host, run.Token, run.Attempt, run.Tick, run.Due, run.Started})
	}
	checkSame(t, "Runs of "+name, storedParts(got), storedParts(want.Runs))
	if r.LastRun.Schedule != want.Schedule || !r.LastSuccess.Equal(want.LastSuccess) {
		t.Errorf("%q has the schedule %q and succeeded at %v, want %q and %v", name, r.LastRun.Schedule, r.LastSuccess, want.Schedule, want.LastSuccess)
	}
}

// checkTickInUse checks that a recorded tick runs again only as a further attempt, and that a
// later tick keeps the history. The job's lock must be free.
func checkTickInUse(t *testing.T, c *holdfast.Client, name string, job listedJob) {
	last, runs := job.Runs[0], len(job.Runs)
	start := func(offset time.Duration, attempts int) error {
		tick := holdfast.Tick{Time: last.Tick.Add(offset), Next: time.Now().Add(time.Hour)}
		// A call waits for the report of a run that is older than half of its own TTL.
		run, err := c.OnceAt(name, tick, &holdfast.OnceOptions{Attempts: attempts, TTL: ticketLife}).Start(t.Context())
		if err != nil {
			return err
		}
		runs++
		return errors.Join(run.Report(holdfast.RunSucceeded, ""), run.Unlock())
	}
	testutil.WantIs(t, "an earlier tick of "+name, start(-time.Minute, 1), holdfast.ErrNotDue)
	if last.Outcome != "succeeded" {
		testutil.WantIs(t, "the last attempt of "+name, start(0, last.Attempt), holdfast.ErrExhausted)
		must(t, start(0, last.Attempt+1))
	}
	testutil.WantIs(t, "the successful tick of "+name, start(0, last.Attempt+2), holdfast.ErrNotDue)
	must(t, start(time.Minute, 1))
	if r, err := admin.Of(c).Record(t.Context(), name); err != nil || len(r.Runs()) != runs {
		t.Errorf("Runs of %s = %+v, %v; want %d", name, r.Runs(), err, runs)
	}
}
