package cron

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	minPoll, maxPoll = 100 * time.Millisecond, 2 * time.Second
	maxBackoff       = time.Minute

	unreachable = "the store was unreachable from this replica"
)

// A follower sees one tick of a job through.
type follower struct {
	*Daemon
	job    func() *crontab.Job // as last loaded
	name   string
	tick   holdfast.Tick
	passed time.Time // the first tick that this replica has not followed, as in a suspend

	// askOthers precedes the catch-up of the tick; see catchUpAll.
	askOthers func()

	ctx       context.Context // ends with the next tick
	daemonCtx context.Context // for reads, whose cancellation can cost a connection

	progress
	reporter alert.Reporter
}

func (f *follower) follow() {
	f.blockedBy("")
	defer f.watch(true)()
	for pause := f.firstPause(); ; pause = f.nextPause() {
		if !backoff.Sleep(f.ctx, pause) || f.tooLate() {
			f.giveUp()
			return
		}
		v := f.poll(f.daemonCtx)
		if v == due {
			v = f.attempt()
		}
		if v == settled {
			if !f.job().Each { // Watch for a loss of the tick, which another replica may not have seen yet.
				f.losses.NoteEnd()
			}
			return
		}
		f.reportUnstarted()
	}
}

// firstPause is short for the jobs whose replicas do not start processes to compete for a tick.
func (f *follower) firstPause() time.Duration {
	if f.job().Unlocked() {
		return rand.N(minSpread)
	}
	return f.spread.delay(f.gap())
}

// nextPause grows with the age of the tick's last attempt. Only the report of a crash is then left to
// this replica, and that takes most of a TTL to show.
func (f *follower) nextPause() time.Duration {
	poll := min(max(f.gap()/10, minPoll), maxPoll)
	if run := f.last; run.Outcome == holdfast.RunInProgress && run.Tick.Equal(f.tick.Time) && !f.attemptsLeft() {
		poll = max(poll, min(2*time.Since(run.Started), f.job().TTL(f.tick)/10, maxBackoff/2))
	}
	return poll/2 + rand.N(poll/2)
}

func (f *follower) gap() time.Duration { return f.tick.Next.Sub(f.tick.Time) }

func (f *follower) attemptsLeft() bool { return f.used < f.job().Attempts() }

// isDone reports whether a run leaves nothing to do for its tick.
func isDone(run holdfast.RunInfo) bool {
	return run.Outcome == holdfast.RunSucceeded || run.Outcome == holdfast.RunStarted
}

// poll reads the record and judges it.
func (f *follower) poll(ctx context.Context) verdict {
	if f.job().Each {
		return f.dueAfter(0)
	}
	r, err := f.store.Ticks(ctx, f.name)
	switch {
	case ctx.Err() != nil:
		return pending
	case errors.Is(err, holdfast.ErrUnavailable):
		f.storeFailed()
		return pending
	case err != nil:
		f.warnAbout(err.Error())
		f.markBroken(err.Error())
		return pending
	}
	f.reportPassed(r)
	f.last = r.LastRun
	switch last := r.LastRun; {
	case last.Tick.After(f.tick.Time):
		f.reportOvertaken(r)
		return settled
	case last.Tick.Equal(f.tick.Time):
		return f.judgeAttempt(last)
	case last.Outcome == holdfast.RunInProgress:
		f.blockedBy(fmt.Sprintf("an earlier run was still going on host %q", last.Host))
		return pending
	case f.used > 0 && !f.attemptsLeft(): // The record was reset or lost.
		return settled
	}
	return f.dueAfter(f.job().TTL(f.tick)) // An attempt whose record was erased may still run.
}

// storeFailed is called when the record is unavailable. A tick that was last seen running does not wait.
func (f *follower) storeFailed() {
	f.blockedBy(unreachable)
	running := f.last.Tick.Equal(f.tick.Time) && f.last.Outcome == holdfast.RunInProgress && !f.last.Starting
	if running || !f.attemptsLeft() {
		f.wait.end(f.used)
	}
}

// judgeAttempt judges the latest attempt of the follower's own tick.
func (f *follower) judgeAttempt(run holdfast.RunInfo) verdict {
	if !run.Starting {
		f.used = max(f.used, run.Attempt)
	}
	switch changed, _ := f.store.Outage(); {
	case isDone(run):
		f.reportOtherJob(run)
		return settled
	case run.Outcome == holdfast.RunInProgress:
		if !run.Starting {
			f.wait.end(f.used)
		}
		return pending
	case run.Outcome == holdfast.RunInterrupted && time.Since(changed) < record.ReportGrace:
		return pending
	case !f.attemptsLeft():
		f.reportExhausted(run, "has no attempt left: "+describeAttempt(run))
		return settled
	}
	if f.delayed < f.used {
		f.wait.set(waitState{attempts: f.used, obstacle: describeAttempt(run), planned: true})
	}
	pause := f.backoff(f.used)
	if f.own == f.used { // The fault may be this machine's, so let another replica go first.
		pause += min(2*maxPoll, f.gap()/5)
	}
	return f.dueAfter(pause)
}

// dueAfter returns due, unless it was first called for the latest attempt less than pause ago.
func (f *follower) dueAfter(pause time.Duration) verdict {
	if f.delayed < f.used {
		f.delayed, f.notBefore = f.used, time.Now().Add(pause)
	}
	if time.Now().Before(f.notBefore) {
		return pending
	}
	return due
}

// backoff returns the pause after n failures, which leaves room for more before the next tick.
func (f *follower) backoff(n int) time.Duration {
	return min(time.Second<<min(n-1, 10), maxBackoff, f.gap()/10)
}
