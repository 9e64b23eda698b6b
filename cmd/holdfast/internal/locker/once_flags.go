package locker

import (
	"time"

	"github.com/spf13/cobra"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/schedule"
)

// RunsOnce reports whether the command runs once per tick or period.
func (f *Flags) RunsOnce() bool { return f.Schedule != nil || f.Every > 0 }

// FromCron reports whether "holdfast cron" has started this run.
func (f *Flags) FromCron() bool { return f.CronTick != 0 }

// resolveSchedule parses --schedule and fixes the tick, so that a slow store or a retry cannot
// move the run to a later one.
func (f *Flags) resolveSchedule(c *cobra.Command) (err error) {
	switch {
	case !c.Flags().Changed("schedule"):
		return nil
	case argtext.IsBlank(f.spec):
		return exit.Usagef("--schedule is empty; is a variable unset?")
	case argtext.HasPassword(f.spec): // The parser would repeat it.
		return exit.Usagef("invalid --schedule %s: expected a cron expression such as '0 * * * *'", argtext.Quote(f.spec))
	}
	if f.Schedule, err = schedule.Parse(f.spec); err != nil {
		return &exit.Error{Code: exit.Usage, Err: err}
	}
	if f.start = time.Now(); f.FromCron() {
		f.start = time.Unix(f.CronTick, 0)
	}
	f.Tick = f.Schedule.Tick(f.start)
	f.Tick.LocalZone = f.Tick.LocalZone || f.CronLocalZone
	return nil
}

// checkOnce validates --schedule, --every and the flags beside them.
func (f *Flags) checkOnce(c *cobra.Command, url string) error {
	if f.FromCron() && !f.RunsOnce() { // A manual run may have --finishes-on-stop.
		return nil
	}
	if !f.RunsOnce() {
		for _, name := range []string{"attempts", "finishes-on-stop", "skip-exit"} {
			forPing := name == "finishes-on-stop" && c.Flags().Changed("ping")
			if c.Flags().Changed(name) && !forPing {
				return exit.Usagef("--%s needs --schedule or --every; add one of them", name)
			}
		}
		return nil
	}
	flag := f.onceFlag()
	for _, name := range []string{"every", "shared", "write", "limit", "permits", "also", "at-least", "fair"} {
		if other := c.Flags().Lookup(name); "--"+name != flag && other.Changed && other.Value.String() != "false" {
			return exit.Usagef("%s and --%s cannot be used together", flag, name)
		}
	}
	switch {
	case f.Every > 0 && f.Every < holdfast.MinPeriod, f.Every > holdfast.MaxPeriod:
		return exit.Usagef("--every %v is out of range; use 1s to 366d", duration.Format(f.Every))
	case storeurl.Lookup(url).Quorum: // The library would say so only once the quorum has replied.
		return exit.Usagef("a redlock:// store does not support %s; use --at-least or another store", flag)
	}
	return nil
}

// onceFlag returns the flag for which RunsOnce is true.
func (f *Flags) onceFlag() string {
	if f.Schedule != nil {
		return "--schedule"
	}
	return "--every"
}
