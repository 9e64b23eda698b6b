package record

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
)

// GetJob returns the state of the named job. Without an error, it is not nil.
func (s *Store) GetJob(ctx context.Context, name string, patience time.Duration) (*JobState, error) {
	r, err := s.Get(ctx, JobPrefix+name, patience)
	return cmp.Or(r.Job, new(JobState)), cmp.Or(err, r.Check(Job))
}

// UpdateJob changes the state of the named job. See update for the rule that change must follow.
func (s *Store) UpdateJob(ctx context.Context, name string, patience time.Duration, change func(s *JobState, now time.Time)) error {
	if err := s.CheckJob(name); err != nil {
		return err
	}
	return s.update(ctx, JobPrefix+name, Job, patience, func(r *Record, now time.Time) (ttl time.Duration, changed bool) {
		r.Job = cmp.Or(r.Job, new(JobState))
		before, _ := json.Marshal(r.Job)
		change(r.Job, now)
		after, _ := json.Marshal(r.Job)
		return r.Job.TTL(now), !bytes.Equal(before, after)
	})
}

// GetGroup returns the named group, or nil if it has no record.
func (s *Store) GetGroup(ctx context.Context, name string) (*GroupState, error) {
	r, err := s.Get(ctx, GroupPrefix+name, 0)
	return r.Group, cmp.Or(err, r.Check(Group))
}

// UpdateGroup is like UpdateJob, but writes only if change returns true, and does not retry in an outage.
func (s *Store) UpdateGroup(ctx context.Context, name string, change func(g *GroupState, now time.Time) bool) error {
	return s.update(ctx, GroupPrefix+name, Group, 0, func(r *Record, now time.Time) (time.Duration, bool) {
		r.Group = cmp.Or(r.Group, &GroupState{Changes: now.UnixMicro()})
		return tickRetention, change(r.Group, now)
	})
}

// ManualText marks the run of a tick that was in fact a manual run.
const ManualText = "by a manual run"

// SettleTick records run, which has succeeded under the job's lock, as the last attempt of its tick.
// It changes nothing, and reports false, if that tick has succeeded or a later one has started.
func (s *Store) SettleTick(ctx context.Context, run Record, patience time.Duration) (settled bool, err error) {
	err = s.update(ctx, run.Name, Once, patience, func(r *Record, now time.Time) (time.Duration, bool) {
		same := r.Tick.Equal(run.Tick)
		if r.Tick.After(run.Tick) || same && r.Outcome == Succeeded {
			settled = same && r.Token == run.Token // An earlier request may have written it.
			return 0, false
		}
		settled = true
		next, successor := run, r.Successor(now)
		next.Success, next.Earlier = successor.Success, successor.Earlier
		next.Outcome, next.Text = Succeeded, ManualText
		next.Took = clock.Later(now, run.Started).Sub(run.Started)
		if same {
			next.Retries, next.Delay = r.Retries+1, max(r.SinceFirstAttempt()-next.Took, 0)
		}
		*r = next
		return r.RunTTL(), true
	})
	return settled && err == nil, err
}

// update changes a record by compare-and-set. The change must be safe to repeat, because a write
// whose reply was lost may have been followed by another.
func (s *Store) update(ctx context.Context, name string, kind Kind, patience time.Duration,
	change func(r *Record, now time.Time) (ttl time.Duration, changed bool),
) error {
	stored, err := s.Get(ctx, name, patience)
	for {
		if err := cmp.Or(err, stored.Check(kind)); err != nil {
			return err
		}
		next := stored
		ttl, changed := change(&next, Stamp(time.Now()))
		if !changed {
			return nil
		}
		next.Version, next.Kind = stored.NextVersion(), kind
		var res Result
		if res, err = s.Put(ctx, next, stored.Version, ttl, patience); res.Written {
			return nil
		}
		stored = res.Stored
	}
}
