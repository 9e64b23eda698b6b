package connect

import (
	"context"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
)

// NewObserver returns an observer that prints a client's events. JSON mode prints each one,
// but a deadlock only once for all calls that wait for one lock.
// Text mode prints only deadlocks, staying out, the pauses of the store, the first failed acquire and the first failed renewal.
func NewObserver(out *output.Printer) func(context.Context, holdfast.Event) {
	var acquire, renewal sync.Once
	var deadlocks deadlock.Repeats
	warnOnce := func(once *sync.Once, format string, e holdfast.Event) {
		if !out.JSON {
			once.Do(func() { out.Warnf(format, e.Name, e.Err) })
		}
	}
	return func(_ context.Context, e holdfast.Event) {
		switch e.Kind {
		case holdfast.AcquireFailed:
			if r := lockerr.RecoveryOf(e.Err); r == nil {
				warnOnce(&acquire, "lock %q cannot be acquired (retrying): %v", e)
			} else if !out.JSON {
				out.Warnf("waiting, because %s", r.Cause)
			}
		case holdfast.RenewalFailed:
			warnOnce(&renewal, "lock %q cannot be renewed (retrying): %v", e)
		case holdfast.Deadlocked:
			reportDeadlock(out, &deadlocks, e)
			return
		case holdfast.StayingOut:
			reportStayingOut(out, e)
			return
		case holdfast.RenewedLate, holdfast.GivenBack, holdfast.SubscriptionUp, holdfast.SubscriptionDown:
		default:
			return // The runner reports the other events in more detail.
		}
		out.Emit(output.Event{Event: strings.ReplaceAll(e.Kind.String(), " ", "_"), Name: e.Name, Token: e.Token, Message: errorText(e.Err)})
	}
}

// NewReadObserver is like [NewObserver] for a subcommand that acquires no lock. Its warning is
// about the named latch or election.
func NewReadObserver(out *output.Printer, noun, name string) func(context.Context, holdfast.Event) {
	if out.JSON {
		return NewObserver(out)
	}
	var once sync.Once
	return func(_ context.Context, e holdfast.Event) {
		if e.Kind == holdfast.AcquireFailed {
			once.Do(func() { out.Warnf("%s %q cannot be read (retrying): %v", noun, name, e.Err) })
		}
	}
}

func reportDeadlock(out *output.Printer, shown *deadlock.Repeats, e holdfast.Event) {
	text := output.DescribeDeadlock(*e.Deadlock)
	if shown.IsNew(e.Name + "\n" + text) {
		out.Emit(output.Event{Event: "deadlocked", Name: e.Name, Deadlock: lockjson.NewDeadlock(*e.Deadlock), Message: text})
	}
	if !out.JSON && shown.IsNew(text) {
		out.Warnf("%s", text)
	}
}

func reportStayingOut(out *output.Printer, e holdfast.Event) {
	text := output.DescribeStayingOut(e.Name, e.Until) + "; if that holder has stopped, restart this command, or run holdfast unlock --now if holdfast show lists it"
	out.Emit(output.Event{Event: "staying_out", Name: e.Name, StaysOutUntil: e.Until.UTC(), Message: text})
	if !out.JSON {
		out.Warnf("%s", text)
	}
}

func errorText(err error) string {
	if err == nil {
		return ""
	}
	return err.Error()
}
