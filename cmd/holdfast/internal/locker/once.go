package locker

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/record"
)

// resetCommand ends the library's error about a recorded tick that lies in the future.
const resetCommand = "holdfast unlock --reset"

// ResetCommand returns the command line that forgets the job's last run.
func (l *Locker) ResetCommand() string { return resetCommand + " " + argtext.NameOperand(l.Name) }

// onceFuncs returns the calls that start a run with --schedule or --every.
func (l *Locker) onceFuncs(opts *holdfast.OnceOptions) (lock, try lockFunc) {
	var o *holdfast.Once
	if l.Flags.Schedule != nil {
		o = l.Store.Client.OnceAt(l.Name, l.Flags.Tick, opts)
	} else {
		o = l.Store.Client.Once(l.Name, l.Flags.Every, opts)
	}
	return l.startFunc(o.Start), l.startFunc(o.TryStart)
}

// startFunc adapts a method of [holdfast.Once].
func (l *Locker) startFunc(start startFunc) lockFunc {
	return single(func(ctx context.Context) (_ *holdfast.Lease, err error) {
		if l.Flags.FromCron() {
			ctx = record.ForDaemon(ctx)
		}
		l.Run, err = l.startOrResume(ctx, start)
		warnings, err := l.Flags.judge(ctx, l.Store.Client, l.Run, err, l.notRun())
		if skip, ok := errors.AsType[*holdfast.NotDueError](err); ok {
			err = l.reportSkipped(skip, len(warnings) > 0)
		}
		for _, text := range warnings {
			l.Out.WarnOnce(text)
		}
		if err != nil {
			return nil, l.explainStart(err)
		}
		return l.Run.Lease, nil
	})
}

// explainStart restates the errors that only a [holdfast.Once] has, and returns other errors as
// they are.
func (l *Locker) explainStart(err error) error {
	if _, ok := errors.AsType[*holdfast.ExhaustedError](err); ok {
		return exit.Errorf(exit.Exhausted, "%w%s", err, l.notRun())
	}
	if cause, ok := strings.CutSuffix(err.Error(), resetCommand); ok && errors.Is(err, holdfast.ErrRefused) {
		return exit.Errorf(exit.Refused, "%s%s", cause, l.ResetCommand())
	}
	return err
}

// reportSkipped ends a run that is not due. An ordinary skip prints text only to a terminal,
// because cron mails any output. One that may have lost work has warnings instead, even with --quiet.
func (l *Locker) reportSkipped(skip *holdfast.NotDueError, hasWarnings bool) error {
	text := fmt.Sprintf("%v%s", skip, l.notRun())
	l.Out.Emit(output.Event{
		Event: "skipped", Name: l.Name, Due: new(lockjson.Time(skip.Due)), Tick: skip.Tick.UTC(), Overtaken: skip.Overtaken, Message: text,
	})
	switch {
	case hasWarnings, l.Out.JSON:
	case isPaused(skip):
		l.Out.Infof("skipped", "%s", text)
	case l.Out.ShowsProgress():
		l.Out.Printf("skipped", "%s", text)
	}
	return exit.Silent(l.Flags.SkipExit.Code)
}
