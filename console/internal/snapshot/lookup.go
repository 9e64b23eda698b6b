package snapshot

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
)

// DiagnoseInterval is the least time between two checks of the store, which write test locks.
const DiagnoseInterval = 30 * time.Second

// maxLookups is the number of names that may be looked up in one interval.
const maxLookups = 64

// Diagnose returns the findings of a recent check of the store.
func (r *Reader) Diagnose(ctx context.Context) Result[[]holdfast.Finding] {
	return r.findings.get(ctx, "")
}

// checkFailed reports whether the store did not reply to a check, or granted it no test lock.
func checkFailed(check Result[[]holdfast.Finding]) bool {
	return check.Err != nil || slices.ContainsFunc(check.Value, func(f holdfast.Finding) bool {
		return f.Check == driver.ProbeCheck && f.Severity == holdfast.Critical
	})
}

// Lock returns the named lock, which has no holds if it is free. It asks the store unless s
// lists a hold. With an error, the result is what s has.
func (r *Reader) Lock(ctx context.Context, s *Snapshot, name string) (*Lock, error) {
	l := s.Find(name)
	if l == nil {
		l = newLock(name, nil, nil, s.ReadAt)
	}
	if s.Err != nil || len(l.Holds) > 0 {
		return l, s.Err
	}
	found := r.holders.get(ctx, name)
	if found.Err != nil {
		if l.Record != nil { // on Redis, the key of a latch is not a lock
			return l, nil
		}
		return l, found.Err
	}
	fresh := newLock(name, found.Value, l.Record, found.ReadAt)
	fresh.Job = l.Job
	return fresh, nil
}

// Request returns the latest request to run the job, whose Value is nil if there is none. It writes
// to the store if the request has passed its deadline.
func (r *Reader) Request(ctx context.Context, s *Snapshot, job *Job) Result[*jobrequest.Request] {
	if s.Err != nil {
		return Result[*jobrequest.Request]{Err: s.Err}
	}
	found := r.runs.get(ctx, job.Name)
	if found.Err == nil && found.Value != nil && isOutdated(*found.Value, job) {
		found.Value = nil
	}
	return found
}

// isOutdated reports whether nobody took the request, and a replica has given a sign of life since.
// The visitor who asked has a minute to see the failure.
func isOutdated(r jobrequest.Request, job *Job) bool {
	if r.State != jobrequest.Untaken || r.Asked.IsZero() || job.ReadAt.Sub(r.Asked) < time.Minute {
		return false
	}
	expired := r.Asked.Add(jobrequest.TakeLimit)
	return slices.ContainsFunc(job.Replicas(), func(replica admin.Replica) bool { return replica.Live && replica.Seen.After(expired) })
}

func (r *Reader) latestRequest(ctx context.Context, job string) (*jobrequest.Request, error) {
	request, err := jobrequest.Look(ctx, r.client, job, "")
	if errors.Is(err, jobrequest.ErrGone) {
		return nil, nil
	}
	return &request, err
}

// A Detail is all that is known about one lock.
type Detail struct {
	*Lock
	Err error // why the lock could not be read

	Queue    []holdfast.Waiter
	NoQueue  bool  // the store cannot show a queue
	QueueErr error // why Queue is missing

	Deadlocks []holdfast.Deadlock // those that include the lock
	Timeline  Timeline
}

// Detail returns the named lock with its queue and its timeline.
func (r *Reader) Detail(ctx context.Context, s *Snapshot, name string) *Detail {
	d := new(Detail)
	d.Lock, d.Err = r.Lock(ctx, s, name)
	d.Timeline = r.history.timeline(d.Lock)
	for _, cycle := range s.Deadlocks {
		if slices.ContainsFunc(cycle.Members, func(m holdfast.DeadlockMember) bool { return m.Holds == name }) {
			d.Deadlocks = append(d.Deadlocks, cycle)
		}
	}
	switch {
	case d.Err != nil:
		d.QueueErr = d.Err
	case d.queueRead:
		d.Queue = d.Lock.Queue
	case d.Waiters != 0 && d.Kind() != "latch":
		queue := r.queues.get(ctx, name)
		if d.NoQueue = errors.Is(queue.Err, holdfast.ErrRefused); !d.NoQueue {
			d.Queue, d.QueueErr = queue.Value, queue.Err
		}
	}
	return d
}
