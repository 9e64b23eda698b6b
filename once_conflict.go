package holdfast

import (
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// checkSameJob returns an error if the run in r, which has the caller's tick or period, is that of
// another job. A skip would then lose the caller's work in silence.
func (o *Once) checkSameJob(r record.Record) error {
	var other string
	switch {
	case r.Text == record.ManualText: // Its operator may have repaired the job.
		return nil
	case record.ProgramsDiffer(r.Program, o.program):
		other = fmt.Sprintf("the program %q, not %q", record.Cut(r.Program, record.MaxProgram), o.program)
	case o.tick != nil && o.tick.hasOtherNext(r):
		other = fmt.Sprintf("the schedule %q, not %q", r.Schedule, o.tick.Schedule)
	default:
		return nil
	}
	return lockerr.Matching(fmt.Errorf("host %q ran this name %v ago with %s; give each job its own name and one schedule, "+
		"or if you have renamed or changed this job, wait until it is due or make it due with holdfast unlock --reset NAME",
		r.Host, duration.Brief(r.SinceStart()), other), ErrRefused)
}

// hasOtherNext reports whether r has the tick t, but of a schedule that goes on differently.
func (t *Tick) hasOtherNext(r record.Record) bool {
	described := t.Schedule != "" && r.Schedule != ""
	return described && t.Schedule != r.Schedule && !t.Next.Equal(r.Next)
}

// checkZone returns an error if t is a tick only because this machine has another zone than that of r.
// Only a tick that the other zone lacks is refused, so the job still runs if the other machine is gone.
func (t *Tick) checkZone(r record.Record) error {
	_, own, _ := strings.Cut(t.Schedule, " ")
	_, other, _ := strings.Cut(r.Schedule, " ")
	between := r.Tick.Before(t.Time) && t.Time.Before(r.Next)
	if !t.LocalZone || !between || !strings.EqualFold(own, other) {
		return nil
	}
	return lockerr.Matching(fmt.Errorf("host %q ran tick %s of %q, and this machine's zone makes that %q, so the job would run twice; "+
		"name one zone with CRON_TZ=ZONE before the schedule", r.Host, formatTick(r.Tick), r.Schedule, t.Schedule), ErrRefused)
}
