package cron

import (
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/jobstore"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// Outcomes of a tick that had no attempt.
const (
	Unstarted holdfast.Outcome = "unstarted"
	Overdue   holdfast.Outcome = "overdue"
	Missed    holdfast.Outcome = "missed"
)

const (
	// gatherTime is how long the report of an outage waits for further jobs that become overdue.
	gatherTime = 20 * time.Second

	// lateClaim is how long a replica tries to tell the others of a failure that it has reported in an outage.
	lateClaim = 10 * time.Minute
)

// alertKey identifies a report among the replicas. It is part of the stored format.
func alertKey(run holdfast.RunInfo) string {
	if run.Outcome == Overdue {
		return fmt.Sprint(run.Tick.Unix(), " ", Overdue)
	}
	return fmt.Sprint(run.Tick.Unix(), run.Attempt > 0)
}

// alert calls OnFailure in the background, unless another replica has made that report. In doubt it
// calls it, because two reports are better than none. It is safe for concurrent use.
func (f *follower) alert(run holdfast.RunInfo, own bool) { f.alertOnce(alertKey(run), run, own) }

func (f *follower) alertOnce(key string, run holdfast.RunInfo, own bool) {
	if f.OnFailure == nil {
		return
	}
	if _, repeated := f.alerted.LoadOrStore(key, true); repeated {
		return
	}
	f.tasks.Go(func() {
		if !own && run.Attempt > 0 { // The replica of the run knows its output, so it goes first.
			backoff.Sleep(f.daemonCtx, 2*maxPoll)
		}
		switch first, err := f.claim(key, statePatience); {
		case err == nil && !first:
		case err == nil || jobstore.IsRefusal(err):
			f.OnFailure(f.name, run)
		case run.Outcome == Overdue:
			f.alertOutage(run)
		default:
			f.OnFailure(f.name, run)
			if own && f.daemonCtx.Err() == nil {
				_, _ = f.claim(key, lateClaim)
			}
		}
	})
}

// alertWaiting is alert for a tick that has had no attempt yet.
func (f *follower) alertWaiting(outcome holdfast.Outcome, cause string) {
	f.alert(holdfast.RunInfo{Tick: f.tick.Time, Outcome: outcome, Details: cause + stillTried, Host: f.Host}, false)
}

// alertMissed is alert for the ticks from first to last. In an outage, it reports only the first that
// a job misses.
func (f *follower) alertMissed(first, last time.Time, cause string) {
	run := f.missedRun(first, last, cause)
	if !f.job().Each {
		switch down, repeated := f.store.NoteInOutage(f.name); {
		case repeated:
			return
		case down:
			run.Details += "; further ticks that the job misses in this outage are only logged"
		}
	}
	f.alertOnce(missedKey(last), run, false)
}

// missedKey identifies a report by its last tick, because an earlier one may have had the same first tick.
func missedKey(last time.Time) string { return alertKey(holdfast.RunInfo{Tick: last}) }

func (f *follower) missedRun(first, last time.Time, cause string) holdfast.RunInfo {
	run := holdfast.RunInfo{Tick: first.In(last.Location()), Outcome: Missed, Details: cause, Host: f.Host}
	if first.Before(last) {
		run.Details += "; the same holds for all ticks up to " + last.Format(time.RFC3339)
	}
	return run
}

func (f *follower) claim(key string, limit time.Duration) (first bool, err error) {
	if f.job().Each {
		return true, nil
	}
	err = f.store.Write(f.daemonCtx, f.name, limit, func(ctx context.Context, j *holdfast.Job) (err error) {
		first, err = j.ClaimAlert(ctx, key)
		return err
	})
	return first, err
}

// An outageReport counts the jobs that become overdue together while the store is unavailable.
type outageReport struct {
	mu   sync.Mutex
	jobs int
}

// alertOutage makes one report for all of those jobs, which names the first.
func (f *follower) alertOutage(run holdfast.RunInfo) {
	if f.outage.add() > 1 {
		return
	}
	backoff.Sleep(f.daemonCtx, gatherTime)
	if others := f.outage.take() - 1; others > 0 {
		run.Details += "; the same holds for " + output.Count(others, "other job")
	}
	f.OnFailure(f.name, run)
}

func (o *outageReport) add() int {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.jobs++
	return o.jobs
}

func (o *outageReport) take() (jobs int) {
	o.mu.Lock()
	defer o.mu.Unlock()
	jobs, o.jobs = o.jobs, 0
	return jobs
}
