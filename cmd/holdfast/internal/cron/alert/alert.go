package alert

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/lockerr"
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

// Alert calls OnFailure in the background, unless another replica has made that report. In doubt it
// calls it, because two reports are better than none. Own means that the run was this replica's.
func (r *Reporter) Alert(run holdfast.RunInfo, own bool) { r.alertOnce(alertKey(run), run, own) }

func (r *Reporter) alertOnce(key string, run holdfast.RunInfo, own bool) {
	if r.OnFailure == nil {
		return
	}
	if _, repeated := r.alerted.LoadOrStore(key, true); repeated {
		return
	}
	r.Tasks.Go(func() {
		if !own && run.Attempt > 0 { // The replica of the run knows its output, so it goes first.
			backoff.Sleep(r.daemonCtx, r.HeadStart)
		}
		switch first, err := r.claim(key, r.Patience); {
		case err == nil && !first:
		case err == nil || lockerr.IsPermanentRefusal(err):
			r.OnFailure(r.name, run)
		case run.Outcome == Overdue:
			r.alertOutage(run)
		default:
			r.OnFailure(r.name, run)
			if own && r.daemonCtx.Err() == nil {
				_, _ = r.claim(key, lateClaim)
			}
		}
	})
}

// ReportGap logs the ticks from first to last as missed, if there are any, and tells the hook. In an
// outage, it tells the hook only of the first that a job misses.
func (r *Reporter) ReportGap(first, last time.Time, cause string) {
	if first.After(last) {
		return
	}
	r.Log(MissedEvent(r.name, first, last, cause))
	run := r.missedRun(first, last, cause)
	if !r.job().Each {
		switch down, repeated := r.Store.NoteInOutage(r.name); {
		case repeated:
			return
		case down:
			run.Details += "; further ticks that the job misses in this outage are only logged"
		}
	}
	r.alertOnce(missedKey(last), run, false)
}

// MissedEvent returns the log entry for the missed ticks from first to last.
func MissedEvent(name string, first, last time.Time, cause string) output.Event {
	e := output.Event{Event: "missed", Name: name, Tick: first.In(last.Location()), Message: "missed: " + cause}
	if first.Before(last) {
		e.LastTick, e.Message = last.UTC(), fmt.Sprintf("missed, with all ticks up to %s: %s", last.Format(time.RFC3339), cause)
	}
	return e
}

// missedKey identifies a report by its last tick, because an earlier one may have had the same first tick.
func missedKey(last time.Time) string { return alertKey(holdfast.RunInfo{Tick: last}) }

func (r *Reporter) missedRun(first, last time.Time, cause string) holdfast.RunInfo {
	run := holdfast.RunInfo{Tick: first.In(last.Location()), Outcome: Missed, Details: cause, Host: r.Host}
	if first.Before(last) {
		run.Details += "; the same holds for all ticks up to " + last.Format(time.RFC3339)
	}
	return run
}

func (r *Reporter) claim(key string, limit time.Duration) (first bool, err error) {
	if r.job().Each {
		return true, nil
	}
	err = r.Store.Write(r.daemonCtx, r.name, limit, func(ctx context.Context, j *admin.Job) (err error) {
		first, err = j.ClaimAlert(ctx, key)
		return err
	})
	return first, err
}

// alertOutage makes one report for the jobs that Hook.overdue counts, which names the first.
func (r *Reporter) alertOutage(run holdfast.RunInfo) {
	if r.overdue.Add(1) > 1 {
		return
	}
	backoff.Sleep(r.daemonCtx, gatherTime)
	if others := int(r.overdue.Swap(0)) - 1; others > 0 {
		run.Details += "; the same holds for " + output.Count(others, "other job")
	}
	r.OnFailure(r.name, run)
}
