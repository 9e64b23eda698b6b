package holdfast

import (
	"context"
	"fmt"
	"time"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	maxTickLead      = record.MaxLead
	maxScheduleBytes = 1024
)

// A Tick is one instant for which a job is scheduled. Package schedule computes the ticks of
// a cron expression.
type Tick struct {
	// Time is the instant. It identifies the tick, so all machines must give the same one.
	Time time.Time

	// Next is the following tick. It ends a stand-by, and tells when the job is overdue.
	Next time.Time

	// Previous is the preceding tick. It is optional, and only decides whether a run per period
	// that started shortly before Time counts for this tick.
	Previous time.Time

	// Schedule describes all ticks to operators, in at most 1,024 bytes. It is optional.
	Schedule string

	// LocalZone means that the schedule names no time zone, and has this machine's. Package
	// schedule sets it; see [Client.OnceAt].
	LocalZone bool
}

func (t *Tick) check(now time.Time) error {
	switch {
	case t.Time.IsZero():
		return lockerr.Invalid("the tick has no Time")
	case !t.Next.After(t.Time):
		return lockerr.Invalid("the Next of tick %s is not after its Time", formatTick(t.Time))
	case !t.Previous.Before(t.Time):
		return lockerr.Invalid("the Previous of tick %s is not before its Time", formatTick(t.Time))
	case t.Time.Unix() < 0 || t.Next.UTC().Year() > 9999:
		return lockerr.Invalid("tick %s or its Next is out of range; use the years 1970 to 9999", formatTick(t.Time))
	case t.Time.Sub(now) > maxTickLead:
		return lockerr.Invalid("tick %s is %v away; start it at most %v early", formatTick(t.Time), t.Time.Sub(now).Round(time.Second), maxTickLead)
	case len(t.Schedule) > maxScheduleBytes || !utf8.ValidString(t.Schedule):
		return lockerr.Invalid("the tick's Schedule must be UTF-8 text of at most %d bytes", maxScheduleBytes)
	}
	return nil
}

// compare returns -1, 0 or 1 if the run in r belongs to an earlier tick, to t or to a later one.
// A run per period belongs to the tick in which it started.
func (t *Tick) compare(r record.Record, now time.Time) int {
	if !r.Tick.IsZero() {
		return r.Tick.Compare(t.Time)
	}
	after := t.Next.Sub(t.Time)
	before := after
	if !t.Previous.IsZero() {
		before = t.Time.Sub(t.Previous)
	}
	switch started := now.Add(-r.SinceFirstAttempt()); {
	case started.Before(t.Time.Add(-record.Tolerance(before))):
		return -1
	case started.Before(t.Next.Add(-record.Tolerance(after))):
		return 0
	}
	return 1
}

// checkStoreClock keeps a machine whose clock is ahead from recording a tick that would stop
// the job until that time.
func (t *Tick) checkStoreClock(ctx context.Context, records *record.Store, name string, patience time.Duration) error {
	now, err := records.Now(ctx, name, patience)
	if lead := t.Time.Sub(now); err == nil && !now.IsZero() && lead > maxTickLead {
		return lockerr.Matching(fmt.Errorf("tick %s is %v ahead of the store's clock; correct the clock of this machine or of the store",
			formatTick(t.Time), lead.Round(time.Second)), ErrRefused)
	}
	return err
}

// checkRecordedTick returns an error if either this machine's clock or that of the last run is wrong.
func checkRecordedTick(r record.Record, now time.Time) error {
	if lead := r.Tick.Sub(now); lead > maxTickLead {
		return lockerr.Matching(fmt.Errorf("host %q has recorded tick %s, which is %v ahead of this machine's clock; "+
			"correct the wrong clock, and if it is that host's, forget the tick with holdfast unlock --reset",
			r.Host, formatTick(r.Tick), lead.Round(time.Second)), ErrRefused)
	}
	return nil
}

func formatTick(t time.Time) string { return t.Format(time.RFC3339Nano) }
