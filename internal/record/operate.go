package record

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// CheckJob returns an error unless the store can keep the ticks and the state of the named job.
func (s *Store) CheckJob(name string) error {
	return cmp.Or(s.CheckCall(name, Once), s.engine.CheckName(JobPrefix+name))
}

// FindJob returns the state of the named job, or nil. A client may lack the right to read it.
func (s *Store) FindJob(ctx context.Context, name string, patience time.Duration) (*JobState, error) {
	if s.CheckJob(name) != nil {
		return nil, nil
	}
	switch state, err := s.GetJob(ctx, name, patience); {
	case err == nil && !state.IsEmpty():
		return state, nil
	case mayPass(ctx, err):
		return nil, err
	}
	return nil, nil
}

// FindGroup returns the group of a job whose state may be nil. A client may lack the right to read it.
func (s *Store) FindGroup(ctx context.Context, state *JobState) (*GroupState, error) {
	if state == nil || !s.canHaveGroup(state.Group) {
		return nil, nil
	}
	g, err := s.GetGroup(ctx, state.Group)
	if err != nil && !mayPass(ctx, err) {
		return nil, nil
	}
	return g, err
}

func (s *Store) canHaveGroup(name string) bool {
	return name != "" && s.engine.CheckName(GroupPrefix+name) == nil
}

// mayPass reports whether err says nothing about the client's rights or the stored data.
func mayPass(ctx context.Context, err error) bool {
	return ctx.Err() != nil || errors.Is(err, driver.ErrUnavailable) || errors.Is(err, driver.ErrTemporary)
}

// OperateJob is like UpdateJob, for an operator's change that the job's replicas should know of soon.
func (s *Store) OperateJob(ctx context.Context, name string, patience time.Duration, change func(s *JobState, now time.Time)) error {
	group := ""
	err := s.UpdateJob(ctx, name, patience, func(state *JobState, now time.Time) {
		group = cmp.Or(state.Group, group)
		change(state, now)
	})
	if err == nil && s.canHaveGroup(group) {
		s.notifyGroup(ctx, group)
	}
	return err
}

// ForgetJob replaces the job's state with a mark. It does so even if there is none, because the store may
// have lost one that a replica is about to write back. A client may lack the right to that write.
func (s *Store) ForgetJob(ctx context.Context, name string, patience time.Duration) error {
	stored, err := s.FindJob(ctx, name, patience)
	if err != nil {
		return err
	}
	err = s.OperateJob(ctx, name, patience, func(state *JobState, now time.Time) {
		*state = JobState{Forgotten: state.NextMark(now)}
	})
	if stored == nil && !mayPass(ctx, err) {
		return nil
	}
	return err
}

// notifyGroup makes the replicas read their jobs' states again. Without it they do so at the next
// tick, so a failure does not matter.
func (s *Store) notifyGroup(ctx context.Context, name string) {
	// The replicas read their inbox far more often, and a pause is safe from a loss once they know it.
	var inbox sync.WaitGroup
	defer inbox.Wait()
	inbox.Go(func() { _ = s.AskForRecheck(ctx, name, false) })
	_ = s.UpdateGroup(ctx, name, func(g *GroupState, now time.Time) bool {
		g.Changes++
		return g.HasLiveReplica(now)
	})
}

// Pauses are those of one job, the latest first.
type Pauses []Pause

// PausesAt leaves out a pause whose end lies in the future. It has ended, whatever the clock of the
// resuming machine said.
func (s *JobState) PausesAt(now time.Time) (pauses Pauses) {
	for _, p := range s.Pauses {
		if !InFuture(p.Until, now) {
			pauses = append(pauses, p)
		}
	}
	return pauses
}

// Paused reports whether the latest pause has not ended.
func (p Pauses) Paused() bool { return len(p) > 0 && p[0].Until.IsZero() }

// Skips reports whether a tick must not run, because the job is paused or was resumed after it.
func (p Pauses) Skips(tick time.Time) bool {
	return p.Paused() || len(p) > 0 && tick.Before(p[0].Until)
}
