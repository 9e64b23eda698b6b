//go:build unix

package croncmd

import (
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// An attempt turns a child's events into the log and a result. The child's exit code could be the job's.
type attempt struct {
	cron.Result
	start   cron.Start
	log     func(output.Event)
	started func(token int64)
	stopped func() bool // whether a signal has been forwarded

	timeLeft func(name, owner string) time.Duration // see children.timeLeft

	number int
	begin  time.Time
}

// passingCodes are the errors of a child that say nothing against the job or this machine.
var passingCodes = []int{exit.Unavailable, exit.Unknown, exit.Exhausted, exit.Timeout, exit.Held, exit.Lost}

func (a *attempt) handle(e output.Event) {
	if a.start.Job.Unlocked() {
		e.Token = a.start.Token
	}
	switch e.Event {
	case "acquired":
		a.number = max(e.Attempt, 1)
	case "started":
		a.Attempt, a.begin = a.number, time.Now()
		a.started(e.Token)
		e.Attempt, e.Message = a.number, fmt.Sprintf("%s started (pid %d)", a.subject(), e.PID)
		a.log(e)
	case "finished":
		if a.start.Manual && e.Outcome == holdfast.RunSucceeded && a.stopped() && !a.start.Job.Run.FinishesOnStop {
			e.Outcome, e.Message = holdfast.RunInterrupted, e.Message+" after a signal" // That must not end a failure.
		}
		if a.endedByStop() {
			e.Outcome, e.Message, e.Output = holdfast.RunSucceeded, e.Message+", because this replica is stopping", ""
		}
		a.Outcome, a.Took, a.Details, a.Output = e.Outcome, time.Since(a.begin), e.Message, e.Output
		e.Attempt, e.Held = a.number, lockjson.Seconds(a.Took)
		e.Message = fmt.Sprintf("%s %s after %s (%s)", a.subject(), e.Outcome, duration.Brief(a.Took), e.Message)
		a.log(e)
		if a.start.Ended != nil {
			a.start.Ended(a.Result)
		}
	case "settled":
		e.Tick, e.Message = a.start.Tick.Time, "the manual run counts for this tick"
		a.log(e)
	case "held":
		a.Reason = "another process held the job's lock"
		if !e.StaysOutUntil.IsZero() {
			a.Reason = "the store lost its data, and the last holder may still have been working"
		} else if e.Holder != nil {
			a.Reason = fmt.Sprint("the job's lock was ", output.Blockers{Holder: e.Holder, Kind: e.Kind, Reserved: e.Reserved})
		}
		if a.start.Manual {
			a.Reason = a.describeHeld(e) // Whoever has requested the run does not see the log.
			a.log(output.Event{Event: "error", Code: e.Code, Holder: e.Holder, Message: "the job did not start: " + a.Reason})
		}
	case "skipped":
		a.Reason = e.Message
	case "error":
		a.Reason, a.Broken = e.Message, e.Code == nil || !slices.Contains(passingCodes, *e.Code)
		exhausted := e.Code != nil && *e.Code == exit.Exhausted // The daemon reports that.
		if !exhausted && !a.endedByStop() {
			a.log(e)
		}
	case "warning", "lost", "staying_out":
		a.log(e)
	}
}

// describeHeld words the event "held" as holdfast run would, and adds the time that the lock has left.
func (a *attempt) describeHeld(e output.Event) string {
	name := a.start.Job.Name
	switch {
	case !e.StaysOutUntil.IsZero():
		return output.DescribeStayingOut(name, e.StaysOutUntil.Local())
	case e.Holder == nil:
		return a.Reason
	}
	text := fmt.Sprintf("lock %q is %s", name, output.Blockers{Holder: e.Holder, Kind: e.Kind, Reserved: e.Reserved})
	if left := a.timeLeft(name, e.Holder.Owner); left > 0 {
		text += "; unless its holder renews it, it expires in " + duration.Brief(left)
	}
	return text
}

// endedByStop reports whether the daemon has told the command of an @reboot line to end, which is no failure.
func (a *attempt) endedByStop() bool {
	return a.start.Job.Schedule == nil && !a.start.Manual && a.stopped()
}

func (a *attempt) subject() string {
	switch {
	case a.start.Manual:
		return "the manual run"
	case a.start.Job.Schedule == nil:
		return "the run for @reboot"
	}
	return fmt.Sprintf("attempt %d", a.number)
}
