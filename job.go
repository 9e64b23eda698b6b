package holdfast

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// JobReportInterval is how often [Job.Report] must be called for a run in progress. After four
// intervals without a report, the run counts as interrupted.
const JobReportInterval = 30 * time.Second

// MaxOutputBytes is the limit of RunInfo.Output.
const MaxOutputBytes = record.MaxOutput

// A Job gives a scheduler and its operators access to what is known about a scheduled job beside
// its ticks; see [JobState]. "holdfast cron" uses it. A Job is safe for concurrent use.
//
// Its writes retry for 30 seconds while the store is unavailable.
type Job struct {
	client *Client
	name   string
}

// Job returns the job with the name of a [Once]. It sends no request.
func (c *Client) Job(name string) *Job { return &Job{client: c, name: name} }

// State returns the job's state, which is zero if there is none.
func (j *Job) State(ctx context.Context) (JobState, error) {
	s, err := j.read(ctx, 0)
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
	r, err := j.client.records.Get(ctx, j.name, 0)
	if err != nil {
		return Record{}, j.wrap(ctx, "look up", err)
	}
	found, err := j.client.describeRecord(ctx, r, nil, nil)
	return found, j.wrap(ctx, "look up", err)
}

// Register makes the job known before its first run, so that it is listed, and is overdue if that
// tick has no run. If the job already has the tick's Schedule, Register only makes the state last
// for another 90 days.
func (j *Job) Register(ctx context.Context, first Tick) error {
	if err := first.check(first.Time); err != nil {
		return j.wrap(ctx, "register", err)
	}
	return j.update(ctx, "register", func(s *record.JobState, now time.Time) {
		s.SetSchedule(first.Schedule, first.Time, first.Next, now)
	})
}

// Pause makes every [Once] of the job skip until [Job.Resume]. It does not stop a run.
func (j *Job) Pause(ctx context.Context) error {
	return j.operate(ctx, "pause", func(s *record.JobState, now time.Time) {
		host, _ := j.client.hostAndPID()
		s.Pause(now, host)
	})
}

// Resume ends a pause, if there is one. The job is overdue if the given tick has no run. With the
// zero Tick, it cannot be overdue before its next run.
//
// It returns [ErrRefused] if this machine's clock is more than two minutes ahead of the store's,
// because the ticks until that time would be skipped in silence.
func (j *Job) Resume(ctx context.Context, next Tick) error {
	if err := j.checkClock(ctx); err != nil {
		return j.wrap(ctx, "resume", err)
	}
	return j.operate(ctx, "resume", func(s *record.JobState, now time.Time) {
		if next.Time.Before(now) { // The pause has skipped it after all.
			next = Tick{Time: next.Next, Next: next.Next.Add(next.Next.Sub(next.Time))}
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
func (j *Job) Report(ctx context.Context, run RunInfo) error {
	stored := record.JobRun{
		Token: epoch.Strip(run.Token), Tick: record.Stamp(run.Tick), Attempt: run.Attempt, Manual: run.Manual, Overlapping: run.Overlapping,
		Host: run.Host, Started: record.Stamp(run.Started), Ran: run.Took, Outcome: string(run.Outcome), Text: run.Details, Output: run.Output,
	}
	switch run.Outcome {
	case RunInProgress:
		stored.Outcome, stored.Expires = "", record.Stamp(time.Now().Add(4*JobReportInterval))
	case RunSucceeded, RunFailed, RunInterrupted:
	default:
		return j.wrap(ctx, "record a run of", lockerr.Invalid("outcome %q cannot be reported", run.Outcome))
	}
	return j.update(ctx, "record a run of", func(s *record.JobState, now time.Time) { s.Add(stored, now) })
}

// ClaimAlert reports whether this is the first call with the key, among the job's last 32 keys.
// It lets one of several schedulers report a failure that all of them have seen.
func (j *Job) ClaimAlert(ctx context.Context, key string) (first bool, err error) {
	alert := record.Alert{Key: record.HashAlertKey(key), Claim: rand.Text()[:12]}
	err = j.update(ctx, "claim an alert of", func(s *record.JobState, _ time.Time) { first = s.Claim(alert) })
	return first && err == nil, err
}

func (j *Job) wrap(ctx context.Context, op string, err error) error {
	if j == nil {
		return wrapContext(ctx, op, "", err)
	}
	return wrapContext(ctx, op, j.name, err)
}

func (j *Job) check() error {
	if j == nil {
		return errNoClient
	}
	return j.client.checkRecordCall(j.name, record.Once)
}

func (j *Job) checkClock(ctx context.Context) error {
	if err := j.check(); err != nil {
		return err
	}
	now, err := j.client.records.Now(ctx, j.name, defaultTTL)
	if lead := time.Until(now); err == nil && !now.IsZero() && -lead > maxTickLead {
		return lockerr.Matching(fmt.Errorf("this machine's clock is %v ahead of the store's; correct the wrong one", -lead.Round(time.Second)), ErrRefused)
	}
	return err
}

func (j *Job) checkState() error {
	if err := j.check(); err != nil {
		return err
	}
	return j.client.checkName(record.JobPrefix + j.name)
}

func (j *Job) read(ctx context.Context, patience time.Duration) (*record.JobState, error) {
	if err := j.checkState(); err != nil {
		return nil, err
	}
	return j.client.records.GetJob(ctx, j.name, patience)
}

func (j *Job) update(ctx context.Context, op string, change func(s *record.JobState, now time.Time)) error {
	err := j.checkState()
	if err == nil {
		err = j.client.records.UpdateJob(ctx, j.name, defaultTTL, change)
	}
	return j.wrap(ctx, op, err)
}

// operate is like update, for an operator's change that the job's replicas should know of soon.
func (j *Job) operate(ctx context.Context, op string, change func(s *record.JobState, now time.Time)) error {
	group := ""
	err := j.update(ctx, op, func(s *record.JobState, now time.Time) {
		group = cmp.Or(s.Group, group)
		change(s, now)
	})
	if err == nil {
		j.client.notifyGroup(ctx, group)
	}
	return err
}

// lookUp returns the job's state, or nil. A client may lack the right to read it.
func (j *Job) lookUp(ctx context.Context, patience time.Duration) (*record.JobState, error) {
	switch s, err := j.read(ctx, patience); {
	case err == nil && !s.IsEmpty():
		return s, nil
	case ctx.Err() != nil || isPassing(err):
		return nil, err
	}
	return nil, nil
}

// forget replaces the job's state with a mark. It does so even if there is none, because the store may
// have lost one that a replica is about to write back. A client may lack the right to that write.
func (j *Job) forget(ctx context.Context, patience time.Duration) error {
	stored, err := j.lookUp(ctx, patience)
	if err != nil {
		return err
	}
	err = j.operate(ctx, "reset", func(s *record.JobState, now time.Time) { *s = record.JobState{Forgotten: s.NextMark(now)} })
	if stored == nil && ctx.Err() == nil && !isPassing(err) {
		return nil
	}
	return err
}
