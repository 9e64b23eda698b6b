package cron

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
)

// The state of a job is for operators. No failure to read or write it stops the job for long.

const (
	maxWrites = 2

	// statePatience is how long a tick waits for a state that is unavailable, and how long a write may take.
	statePatience = 15 * time.Second

	// stopGrace is what remains of that once the daemon is stopping.
	stopGrace = 3 * time.Second

	notRecorded = "registrations, manual runs and failures are not recorded"
)

// readState returns the job's state. During an outage, it returns the last one that this replica has read.
func (f *follower) readState(ctx context.Context) (*holdfast.JobState, error) {
	state, err := f.reader.jobState(ctx, f.name)
	switch {
	case err == nil:
		f.notePauses(f.entry, &state)
		return &state, nil
	case ctx.Err() == nil && !errors.Is(err, holdfast.ErrUnavailable):
		f.entry.state.Store(nil)
		f.warnAboutState(f.name, "pauses are ignored", err)
	}
	return f.entry.state.Load(), err
}

// notePauses keeps a state for an outage.
func (d *Daemon) notePauses(e *entry, state *holdfast.JobState) {
	if before := e.state.Swap(state); before.Paused() && len(state.Pauses) == 0 {
		d.Log(output.Event{
			Event: "warning", Name: e.job.Load().Name,
			Message: "the pause has ended without --resume, because the job was reset or the store lost its data",
		})
	}
}

// checkState returns due if an attempt may start.
func (f *follower) checkState() verdict {
	state, err := f.readState(f.daemonCtx)
	if errors.Is(err, holdfast.ErrUnavailable) {
		if f.stateFailed.IsZero() {
			f.stateFailed = time.Now()
		}
		// A pause that may have ended must neither start the job nor hide a missed tick.
		if state.Paused() || time.Since(f.stateFailed) < min(statePatience, f.gap()/3) {
			f.blockedBy(unreachable)
			return pending
		}
	}
	if f.reportSkipped(state) {
		return settled
	}
	if err == nil && state.Group == "" {
		f.member.passNeeded.Store(true)
	}
	if f.job().Overlap {
		f.reportSilentRuns(state)
	}
	return due
}

// reportSkipped reports whether a pause covers the tick.
func (f *follower) reportSkipped(state *holdfast.JobState) bool {
	if !state.Skips(f.tick.Time) {
		return false
	}
	f.logf("paused", "skipped, because the job was paused at %s", state.Pauses[0].Since.Format(time.RFC3339))
	return true
}

// records gives access to what only the command needs. The name is that of the record.
func (d *Daemon) records(name string) (*record.Store, error) {
	c, err := d.Client()
	if err != nil {
		return nil, err
	}
	return record.StoreOf(c, name)
}

// updateState changes a job's state, and does not retry in an outage.
func (d *Daemon) updateState(ctx context.Context, name string, change func(s *record.JobState, now time.Time)) error {
	records, err := d.records(record.JobPrefix + name)
	if err == nil {
		err = asOutage(records.UpdateJob(ctx, name, 0, change))
	}
	if err != nil && ctx.Err() == nil && !errors.Is(err, holdfast.ErrUnavailable) {
		d.warnAboutState(name, notRecorded, err)
	}
	return err
}

// record stores a run in the job's state. It outlasts an outage for as long as the run's last report does.
func (d *Daemon) record(ctx context.Context, name string, run holdfast.RunInfo) error {
	return d.write(ctx, name, 4*holdfast.JobReportInterval, func(ctx context.Context, j *holdfast.Job) error { return j.Report(ctx, run) })
}

// write repeats a change of a job's state while the store is unavailable, until the limit or shortly
// after the end of running.
func (d *Daemon) write(running context.Context, name string, limit time.Duration, change func(context.Context, *holdfast.Job) error) error {
	ctx, release := outlast(running)
	defer release()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if !d.writes.Acquire(ctx) {
		return ctx.Err()
	}
	defer d.writes.Release()
	for {
		c, err := d.Client()
		if err == nil {
			err = asOutage(change(ctx, c.Job(name)))
		}
		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case !errors.Is(err, holdfast.ErrUnavailable):
			d.warnAboutState(name, notRecorded, err)
			return err
		}
		backoff.Sleep(ctx, maxPoll)
	}
}

// warnAboutState warns only once of each effect, because a missing right affects every tick of every job.
func (d *Daemon) warnAboutState(name, effect string, err error) {
	if _, repeated := d.warned.LoadOrStore(effect, true); !repeated {
		d.Log(output.Event{Event: "warning", Name: name, Message: fmt.Sprintf("jobs still run, but %s: %v", effect, err)})
	}
}
