package admin

import (
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/access"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// JobReportInterval is how often [Job.Report] must be called for a run in progress. After four
// intervals without a report, the run counts as interrupted.
const JobReportInterval = 30 * time.Second

// patience is how long a write retries while the store is unavailable.
const patience = 30 * time.Second

// A Job gives a scheduler and its operators access to what is known about a scheduled job beside
// its ticks; see [JobState]. "holdfast cron" uses it. A Job is safe for concurrent use.
type Job struct {
	client Client
	name   string
}

// Job returns the job with the name of a Once. It sends no request.
func (c Client) Job(name string) *Job { return &Job{client: c, name: name} }

// State returns the job's state, which is zero if there is none.
func (j *Job) State(ctx context.Context) (JobState, error) {
	if err := j.client.records().CheckJob(j.name); err != nil {
		return JobState{}, j.wrap(ctx, "look up", err)
	}
	s, err := j.client.records().GetJob(ctx, j.name, 0)
	if err != nil {
		return JobState{}, j.wrap(ctx, "look up", err)
	}
	return newJobState(s, time.Now()), nil
}

// Ticks is like [Client.Record], but saves a request by ignoring the job's state. It returns the
// zero Record if no tick has run.
func (j *Job) Ticks(ctx context.Context) (Record, error) {
	if err := j.check(); err != nil {
		return Record{}, j.wrap(ctx, "look up", err)
	}
	r, err := j.client.records().Get(ctx, j.name, 0)
	if err != nil {
		return Record{}, j.wrap(ctx, "look up", err)
	}
	found, err := j.client.describeRecord(ctx, r, nil, nil)
	return found, j.wrap(ctx, "look up", err)
}

// Pause makes every Once of the job skip until [Job.Resume]. It does not stop a run.
func (j *Job) Pause(ctx context.Context) error {
	return j.operate(ctx, "pause", func(s *record.JobState, now time.Time) {
		s.Pause(now, access.Of(j.client.Client).Host())
	})
}

// Resume ends a pause, if there is one. The job is overdue if the given tick has no run. With the
// zero Tick, it cannot be overdue before its next run.
//
// It returns ErrRefused if this machine's clock is more than two minutes ahead of the store's,
// because the ticks until that time would be skipped in silence.
func (j *Job) Resume(ctx context.Context, next holdfast.Tick) error {
	if err := j.checkClock(ctx); err != nil {
		return j.wrap(ctx, "resume", err)
	}
	return j.operate(ctx, "resume", func(s *record.JobState, now time.Time) {
		if next.Time.Before(now) { // The pause has skipped it after all.
			next = holdfast.Tick{Time: next.Next, Next: next.Next.Add(next.Next.Sub(next.Time))}
		}
		if s.Paused() {
			s.Pauses[0].Until, s.Since, s.Due, s.Next = now, now, record.Stamp(next.Time), record.Stamp(next.Next)
		} else { // The store may have lost a pause that a replica is about to write back.
			s.Resumed = s.NextMark(now)
		}
	})
}

// Report records the progress or the end of a run that is Manual or Overlapping, or a failure to
// start, whose Attempt is 0. Of any other run it keeps only a failure. Runs are told apart by their
// Token and Tick. The caller must mask any secrets in Output.
func (j *Job) Report(ctx context.Context, run holdfast.RunInfo) error {
	stored := record.JobRun{
		Token: epoch.Strip(run.Token), Tick: record.Stamp(run.Tick), Attempt: run.Attempt, Manual: run.Manual, Overlapping: run.Overlapping,
		Host: run.Host, Started: record.Stamp(run.Started), Ran: run.Took, Outcome: string(run.Outcome), Text: run.Details, Output: run.Output,
	}
	switch run.Outcome {
	case holdfast.RunInProgress:
		stored.Outcome, stored.Expires = "", record.Stamp(time.Now().Add(4*JobReportInterval))
	case holdfast.RunSucceeded, holdfast.RunFailed, holdfast.RunInterrupted:
	default:
		return j.wrap(ctx, "record a run of", lockerr.Invalid("outcome %q cannot be reported", run.Outcome))
	}
	return j.update(ctx, "record a run of", func(s *record.JobState, now time.Time) { s.Add(stored, now) })
}

// Overlap records that the run's tick has started, and unlocks, so that later ticks can start beside
// the work. No other attempt follows. Give the outcome to [Job.Report].
func Overlap(r *holdfast.Run) error {
	err := r.Report(holdfast.RunSucceeded, record.OverlapText)
	_ = r.Unlock() // a failed release continues in the background
	return err
}

// ClaimAlert reports whether this is the first call with the key, among the job's last 32 keys.
// It lets one of several schedulers report a failure that all of them have seen.
func (j *Job) ClaimAlert(ctx context.Context, key string) (first bool, err error) {
	alert := record.Alert{Key: record.HashAlertKey(key), Claim: rand.Text()[:12]}
	err = j.update(ctx, "claim an alert of", func(s *record.JobState, _ time.Time) { first = s.Claim(alert) })
	return first && err == nil, err
}

func (j *Job) wrap(ctx context.Context, op string, err error) error {
	return j.client.wrap(ctx, op, j.name, err)
}

func (j *Job) check() error { return j.client.records().CheckCall(j.name, record.Once) }

func (j *Job) checkClock(ctx context.Context) error {
	if err := j.check(); err != nil {
		return err
	}
	now, err := j.client.records().Now(ctx, j.name, patience)
	if err != nil || now.IsZero() {
		return err
	}
	if lead := time.Since(now); lead > record.MaxLead {
		return lockerr.Matching(fmt.Errorf("this machine's clock is %v ahead of the store's; correct the wrong one", lead.Round(time.Second)), holdfast.ErrRefused)
	}
	return nil
}

func (j *Job) update(ctx context.Context, op string, change func(s *record.JobState, now time.Time)) error {
	return j.wrap(ctx, op, j.client.records().UpdateJob(ctx, j.name, patience, change))
}

func (j *Job) operate(ctx context.Context, op string, change func(s *record.JobState, now time.Time)) error {
	return j.wrap(ctx, op, j.client.records().OperateJob(ctx, j.name, patience, change))
}
