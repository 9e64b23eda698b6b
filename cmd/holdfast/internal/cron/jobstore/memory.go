package jobstore

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/epoch"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/record"
)

// A memory is what a replica knows of its jobs. Take a job's part before a request to compare it with
// the reply, because a later request that overtakes this one would look like a loss.
type memory struct {
	mu   sync.Mutex
	jobs map[string]known
}

// known is the part of one job.
type known struct {
	state record.JobState // only its pauses, its marks, its return and its due tick
	run   record.Record   // the latest attempt that has ended; its Token is 0 if there is none
}

func (m *memory) get(name string) known {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.jobs[name]
}

// update ignores a job that the replica does not have.
func (m *memory) update(name string, change func(*known)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if k, ok := m.jobs[name]; ok {
		change(&k)
		m.jobs[name] = k
	}
}

// isAheadOf reports whether last, which is on record, does not include the known run.
func (k known) isAheadOf(last holdfast.RunInfo) bool {
	order := cmp.Or(last.Tick.Compare(k.run.Tick), cmp.Compare(last.Attempt, k.run.Retries+1))
	unreported := order == 0 && k.run.Outcome == record.Succeeded && last.Outcome == holdfast.RunInterrupted
	return k.run.Token != 0 && (order < 0 || unreported)
}

// changed returns the time of the latest event that k has.
func (k known) changed() time.Time {
	latest := clock.Later(k.run.Started.Add(k.run.Ran), k.state.Forgotten)
	for _, p := range k.state.Pauses {
		latest = clock.Later(latest, clock.Later(p.Since, p.Until))
	}
	return latest
}

// Remember sets the jobs whose records the replica keeps from being lost.
func (s *Store) Remember(names []string) {
	s.memory.mu.Lock()
	defer s.memory.mu.Unlock()
	before := s.memory.jobs
	s.memory.jobs = make(map[string]known, len(names))
	for _, name := range names {
		s.memory.jobs[name] = before[name]
	}
}

// Remembered returns those jobs. The ones that changed last come first, because a snapshot lacks those.
// Unless all is set, it omits the jobs of which the replica knows nothing that could be lost.
func (s *Store) Remembered(all bool) []string {
	s.memory.mu.Lock()
	defer s.memory.mu.Unlock()
	changed := make(map[string]time.Time, len(s.memory.jobs))
	for name, k := range s.memory.jobs {
		if at := k.changed(); all || !at.IsZero() {
			changed[name] = at
		}
	}
	return slices.SortedFunc(maps.Keys(changed), func(a, b string) int { return changed[b].Compare(changed[a]) })
}

// NoteRun remembers an attempt of a tick, unless it is still running or a later one is known.
func (s *Store) NoteRun(name string, run holdfast.RunInfo) {
	ended := run.Attempt > 0 && run.Outcome != holdfast.RunInProgress
	if !ended || run.Tick.IsZero() || record.InFuture(run.Tick, time.Now()) {
		return
	}
	r := record.Record{
		Name: name, Token: epoch.Strip(run.Token), Host: run.Host, PID: run.PID, Program: run.Program,
		Schedule: run.Schedule, Period: run.Period, Tick: run.Tick.UTC(), Next: run.Due.UTC(), Retries: run.Attempt - 1,
		Started: record.Stamp(run.Started), Ran: run.Took, Outcome: string(run.Outcome), Text: record.Cut(run.Details, 200),
	}
	if run.Outcome == holdfast.RunStarted {
		r.Outcome, r.Text = record.Succeeded, record.OverlapText
	}
	s.memory.update(name, func(k *known) {
		if !k.isAheadOf(run) {
			k.run = r
		}
	})
}

// KnownPauses returns a state that has only the pauses, as the replica last read them.
func (s *Store) KnownPauses(name string) *admin.JobState {
	known := s.memory.get(name).state
	return &admin.JobState{Pauses: known.PausesAt(time.Now())}
}

func samePauses(a, b *admin.JobState) bool {
	return slices.EqualFunc(a.Pauses, b.Pauses, func(p, q record.Pause) bool {
		return p.Since.Equal(q.Since) && p.Until.Equal(q.Until)
	})
}

// Restore writes back what the store has lost of a job, and reports whether that was anything.
func (s *Store) Restore(ctx context.Context, name string) (lost bool, err error) {
	if err := s.reads.Acquire(ctx, 1); err != nil {
		return false, err
	}
	defer s.reads.Release(1)
	return s.restore(ctx, name)
}

func (s *Store) restore(ctx context.Context, name string) (lost bool, err error) {
	// The state comes first, because its mark shows a reset. A replica may lack the right to read it.
	lost, err = s.updateState(ctx, name, func(*record.JobState, time.Time) {})
	if err != nil && (lost || !lockerr.IsPermanent(err)) {
		return lost, err
	}
	run := s.memory.get(name).run
	ttl := run.RunTTL()
	expired := ttl > 0 && time.Since(run.Started) > ttl
	if run.Token == 0 || expired {
		return lost, nil
	}
	records, err := s.records(name)
	if err != nil {
		return lost, err
	}
	runLost, err := records.RestoreRun(ctx, run)
	if runLost {
		s.onLoss()
	}
	return lost || runLost, asOutage(err)
}

// updateState changes a job's state after restoring its pauses, and remembers the result.
func (s *Store) updateState(ctx context.Context, name string, change func(*record.JobState, time.Time)) (lost bool, err error) {
	records, err := s.records(record.JobPrefix + name)
	if err != nil {
		return false, err
	}
	before := s.memory.get(name).state
	var stored *record.JobState
	err = records.UpdateJob(ctx, name, 0, func(state *record.JobState, now time.Time) {
		lost = state.Restore(&before) || lost
		change(state, now)
		stored = state
	})
	if lost {
		s.onLoss()
	}
	if err == nil {
		s.memory.update(name, func(k *known) { k.noteState(stored) })
	}
	return lost, asOutage(err)
}

func (k *known) noteState(s *record.JobState) {
	if s.Lacks(&k.state) { // A later request has overtaken this one.
		return
	}
	if s.Forgotten.After(k.state.Forgotten) && k.run.Started.Before(s.Forgotten) {
		k.run = record.Record{}
	}
	// The marks outlast their loss, or a replica that has missed them could bring back its pause.
	k.state = record.JobState{
		Pauses: s.Pauses, Forgotten: clock.Later(s.Forgotten, k.state.Forgotten), Resumed: clock.Later(s.Resumed, k.state.Resumed),
		Schedule: s.Schedule, Since: s.Since, Due: s.Due, Next: s.Next, Returned: s.Returned,
	}
}
