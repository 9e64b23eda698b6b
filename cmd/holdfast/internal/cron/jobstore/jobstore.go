// Package jobstore reads and writes the records of a cron daemon, and notices outages of the store.
//
// A job has two records. That of its ticks decides whether it runs. Its state, like the record of
// its group, is for operators, so no failure to read or write that stops the job for long.
// The store can lose both, so each read is compared with what the replica remembers; see memory.go.
// An outage lasts from a read of ticks that finds the store unavailable until one succeeds.
package jobstore

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"golang.org/x/sync/semaphore"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

const maxReads = 4

// A Store serves all jobs of a replica, and logs the start and the end of an outage. It is safe for
// concurrent use.
type Store struct {
	client func() (*holdfast.Client, error)
	log    func(output.Event)
	reads  *semaphore.Weighted
	writes *semaphore.Weighted
	warned sync.Map // see WarnAboutState
	memory memory
	onLoss func()

	mu      sync.Mutex      // guards the fields below
	failure error           // nil unless the store is down
	changed time.Time       // when it last failed, or came back
	noted   map[string]bool // see NoteInOutage
}

// New returns a Store. An error of client must match holdfast.ErrUnavailable. The Store calls onLoss,
// which must not block, for each record that it finds lost.
func New(client func() (*holdfast.Client, error), log func(output.Event), onLoss func()) *Store {
	return &Store{
		client: client, log: log, onLoss: onLoss,
		noted: map[string]bool{}, reads: semaphore.NewWeighted(maxReads), writes: semaphore.NewWeighted(maxWrites),
	}
}

// Ticks returns the record of a job's ticks, which is zero if none has run.
func (s *Store) Ticks(ctx context.Context, name string) (admin.Record, error) {
	return read(ctx, s, func(c *holdfast.Client) (admin.Record, error) {
		known := s.memory.get(name)
		r, err := admin.Of(c).Job(name).Ticks(ctx)
		if err == nil && known.isAheadOf(r.LastRun) {
			if _, err := s.restore(ctx, name); err != nil {
				return admin.Record{}, err
			}
			r, err = admin.Of(c).Job(name).Ticks(ctx)
		}
		s.NoteRun(name, r.LastRun)
		return r, err
	}, true)
}

// JobState does not count a failure as an outage, because the jobs can run without their states.
func (s *Store) JobState(ctx context.Context, name string) (admin.JobState, error) {
	return read(ctx, s, func(c *holdfast.Client) (admin.JobState, error) {
		state, err := admin.Of(c).Job(name).State(ctx)
		if err != nil || samePauses(&state, s.KnownPauses(name)) {
			return state, err
		}
		// Any other error would let the job run, although it may be paused.
		if _, err := s.restore(ctx, name); err != nil {
			return state, lockerr.Matching(err, holdfast.ErrUnavailable)
		}
		return admin.Of(c).Job(name).State(ctx)
	}, false)
}

// List returns all records of the store. A client may lack the right to list them.
func (s *Store) List(ctx context.Context) ([]admin.Record, error) {
	c, err := s.client()
	if err != nil {
		return nil, err
	}
	return admin.Of(c).Records(ctx)
}

// Group returns the named group, or nil if it has no record.
func (s *Store) Group(ctx context.Context, name string) (*record.GroupState, error) {
	records, err := s.records(record.GroupPrefix + name)
	if err != nil {
		return nil, err
	}
	g, err := records.GetGroup(ctx, name)
	return g, asOutage(err)
}

// Inbox returns the group's inbox.
func (s *Store) Inbox(ctx context.Context, group string) (record.Record, error) {
	records, err := s.records(record.InboxPrefix + group)
	if err != nil {
		return record.Record{}, err
	}
	return records.GetInbox(ctx, group)
}

// AskForRecheck is like [record.Store.AskForRecheck].
func (s *Store) AskForRecheck(ctx context.Context, group string, restoring bool) error {
	records, err := s.records(record.InboxPrefix + group)
	if err != nil {
		return err
	}
	return asOutage(records.AskForRecheck(ctx, group, restoring))
}

// LosesOnRestart is like [record.Store.LosesOnRestart], and false until the store is open.
func (s *Store) LosesOnRestart() bool {
	records, err := s.records(record.InboxPrefix)
	return err == nil && records.LosesOnRestart()
}

// NewClaim returns the replica's claim of a request. It sends nothing.
func (s *Store) NewClaim(n record.Notice, r jobrequest.Replica) (*jobrequest.Claim, error) {
	c, err := s.client()
	if err != nil {
		return nil, err
	}
	return jobrequest.NewClaim(c, n, r)
}

// States returns the states of all jobs by their names. A client may lack the right to list them.
func (s *Store) States(ctx context.Context) (map[string]*record.JobState, error) {
	records, err := s.records(record.JobPrefix)
	if err != nil {
		return nil, err
	}
	all, err := records.ListValues(ctx)
	_, states, _ := record.SplitStates(all)
	return states, asOutage(err)
}

// IsWaiting reports whether a wait is on record. Unlike Record.Waiting, it needs no live replica,
// because the next one would take the tick over.
func (s *Store) IsWaiting(ctx context.Context, name string, tick time.Time, attempts int) bool {
	state, err := s.StoredState(ctx, name)
	return err == nil && state.Wait.IsFor(tick, attempts)
}

// StoredState is like JobState, but has the fields that only the command needs.
func (s *Store) StoredState(ctx context.Context, name string) (*record.JobState, error) {
	records, err := s.records(record.JobPrefix + name)
	if err != nil {
		return nil, err
	}
	if err := s.reads.Acquire(ctx, 1); err != nil {
		return nil, err
	}
	defer s.reads.Release(1)
	return records.GetJob(ctx, name, 0)
}

func read[T any](ctx context.Context, s *Store, get func(*holdfast.Client) (T, error), showsOutage bool) (result T, _ error) {
	asked := time.Now()
	if err := s.reads.Acquire(ctx, 1); err != nil {
		return result, err
	}
	defer s.reads.Release(1)
	if changed, err := s.Outage(); err != nil && changed.After(asked) { // Do not wait for one timeout per job.
		return result, err
	}
	c, err := s.client()
	if err == nil {
		result, err = get(c)
	}
	err = asOutage(err)
	unreachable := ctx.Err() == nil && errors.Is(err, holdfast.ErrUnavailable)
	if showsOutage && (err == nil || unreachable) {
		s.setOutage(err)
	}
	return result, err
}

// asOutage makes a refusal that will pass match ErrUnavailable.
func asOutage(err error) error {
	if errors.Is(err, driver.ErrTemporary) {
		return lockerr.Matching(err, holdfast.ErrUnavailable)
	}
	return err
}

// Outage returns the cause of the present outage or nil, and when the store last failed or came back.
func (s *Store) Outage() (changed time.Time, failure error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.changed, s.failure
}

// NoteInOutage reports whether there is an outage and, if so, whether the name has been noted in it before.
func (s *Store) NoteInOutage(name string) (down, repeated bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil {
		return false, false
	}
	repeated = s.noted[name]
	s.noted[name] = true
	return true, repeated
}

// forgetNotes is called when the store has replied. Between two ticks, only a sign of life shows that.
func (s *Store) forgetNotes() {
	s.mu.Lock()
	defer s.mu.Unlock()
	clear(s.noted)
}

func (s *Store) setOutage(failure error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch {
	case failure == nil && s.failure == nil:
		return
	case failure == nil:
		clear(s.noted)
		s.log(output.Event{Event: "store_up", Message: "the store is reachable again"})
	case s.failure == nil:
		s.log(output.Event{Event: "store_down", Message: fmt.Sprintf("no job can start until the store is reachable: %v", failure)})
	}
	s.failure, s.changed = failure, time.Now()
}
