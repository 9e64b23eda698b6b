package jobstore

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
)

const (
	maxWrites = 2

	// retryPause follows a write that met an outage.
	retryPause = 2 * time.Second

	// stopGrace is how long a write may still take once the daemon is stopping.
	stopGrace = 3 * time.Second

	notRecorded = "registrations, manual runs and failures are not recorded"
)

// records gives access to what only the command needs. The name is that of the record.
func (s *Store) records(name string) (*record.Store, error) {
	c, err := s.client()
	if err != nil {
		return nil, err
	}
	return admin.Of(c).JobRecords(name)
}

// UpdateState changes a job's state, and does not retry in an outage.
func (s *Store) UpdateState(ctx context.Context, name string, change func(state *record.JobState, now time.Time)) error {
	_, err := s.updateState(ctx, name, change)
	if err != nil && ctx.Err() == nil && !errors.Is(err, holdfast.ErrUnavailable) {
		s.WarnAboutState(name, notRecorded, err)
	}
	return err
}

// Report stores a run in the job's state. It outlasts an outage for as long as the run's last report does.
func (s *Store) Report(ctx context.Context, name string, run holdfast.RunInfo) error {
	return s.Write(ctx, name, 4*admin.JobReportInterval, func(ctx context.Context, j *admin.Job) error { return j.Report(ctx, run) })
}

// Write repeats a change of a job's state while the store is unavailable, until the limit or shortly
// after the end of running.
func (s *Store) Write(running context.Context, name string, limit time.Duration, change func(context.Context, *admin.Job) error) error {
	ctx, release := Outlast(running)
	defer release()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if err := s.writes.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.writes.Release(1)
	for {
		c, err := s.client()
		if err == nil {
			err = asOutage(change(ctx, admin.Of(c).Job(name)))
		}
		switch {
		case err == nil || ctx.Err() != nil:
			return err
		case !errors.Is(err, holdfast.ErrUnavailable):
			s.WarnAboutState(name, notRecorded, err)
			return err
		}
		backoff.Sleep(ctx, retryPause)
	}
}

// WarnAboutState warns only once of each effect, because a missing right affects every tick of every job.
func (s *Store) WarnAboutState(name, effect string, err error) {
	if _, repeated := s.warned.LoadOrStore(effect, true); !repeated {
		s.log(output.Event{Event: "warning", Name: name, Message: fmt.Sprintf("jobs still run, but %s: %v", effect, err)})
	}
}

// NoteWait records that a tick waits, and does not retry in an outage.
func (s *Store) NoteWait(ctx context.Context, name string, wait record.Wait) error {
	if err := s.writes.Acquire(ctx, 1); err != nil {
		return err
	}
	defer s.writes.Release(1)
	return s.UpdateState(ctx, name, func(state *record.JobState, now time.Time) { state.NoteWait(wait, now) })
}

// UpdateGroup changes a group's record if change returns true, and does not retry in an outage.
func (s *Store) UpdateGroup(ctx context.Context, name string, change func(g *record.GroupState, now time.Time) bool) error {
	records, err := s.records(record.GroupPrefix + name)
	if err != nil {
		return err
	}
	if err := records.UpdateGroup(ctx, name, change); err != nil {
		return asOutage(err)
	}
	s.forgetNotes()
	return nil
}

// Outlast returns a context that ends stopGrace after running.
func Outlast(running context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(running))
	stop := context.AfterFunc(running, func() {
		backoff.Sleep(ctx, stopGrace)
		cancel()
	})
	return ctx, func() {
		stop()
		cancel()
	}
}
