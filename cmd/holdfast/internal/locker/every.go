package locker

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/lockjson"
)

// checkEvery validates --every and the flags beside it.
func (f *Flags) checkEvery(c *cobra.Command) error {
	if f.Every == 0 {
		return nil
	}
	for _, name := range []string{"shared", "write", "limit", "permits", "also", "at-least", "fair"} {
		if f := c.Flags().Lookup(name); f.Changed && f.Value.String() != "false" {
			return exit.Usagef("--every and --%s cannot be used together", name)
		}
	}
	if f.Every < holdfast.MinPeriod || f.Every > holdfast.MaxPeriod {
		return exit.Usagef("--every %v is out of range; use 1s to 366d", f.Every)
	}
	return nil
}

// startFunc adapts a method of [holdfast.Once].
func (l *Locker) startFunc(start func(context.Context) (*holdfast.Run, error)) lockFunc {
	return single(func(ctx context.Context) (_ *holdfast.Lease, err error) {
		if l.Run, err = start(ctx); err != nil {
			return nil, err
		}
		return l.Run.Lease, nil
	})
}

// reportSkipped ends a run that is not due. It prints text only to a terminal, because cron
// mails any output.
func (l *Locker) reportSkipped(skip *holdfast.NotDueError) error {
	text := fmt.Sprintf("%v; %s did not run", skip, l.Command)
	l.Out.Emit(output.Event{Event: "skipped", Name: l.Name, Due: new(lockjson.Time(skip.Due)), Message: text})
	if !l.Out.JSON && l.Out.ShowsProgress() {
		l.Out.Printf("skipped", "%s", text)
	}
	return exit.Silent(0)
}

// ResetCommand returns the command line that forgets the job's last run.
func (l *Locker) ResetCommand() string { return "holdfast unlock --reset " + argtext.NameOperand(l.Name) }
