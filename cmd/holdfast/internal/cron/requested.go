package cron

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/inbox"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cronchild"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/jobrequest"
)

// serveRequests makes the manual runs that are requested through the store, until ctx is done.
func (d *Daemon) serveRequests(ctx context.Context) {
	s := inbox.Server{
		Group: d.Group, Store: d.store, Log: d.Log,
		Replica: jobrequest.Replica{ID: d.Member.ID(), Host: d.Host, PID: os.Getpid()},
		Polled:  d.losses.NotePoll,
		Has:     func(name string) bool { return d.Member.Job(name) != nil },
		Reserve: func(name string) (inbox.Run, func()) { return d.reserve(ctx, name) },
	}
	s.Serve(ctx)
}

// reserve leaves a request to the other replicas if this one has no room within MaxJobs. The name is
// all that a run takes from its request, and only selects one of the replica's own lines.
func (d *Daemon) reserve(ctx context.Context, name string) (run inbox.Run, release func()) {
	job := d.Member.Job(name)
	if job == nil || d.Member.Holds(job) {
		return nil, nil
	}
	if !d.jobs.TryAcquire(1) {
		return nil, nil
	}
	return func(id string, startBy time.Time) jobrequest.Progress {
		s := Start{Job: job, Tick: latestTick(job, d.Now()), Manual: true, Request: id, StartBy: startBy.Unix()}
		return d.runManual(ctx, s).progress()
	}, func() { d.jobs.Release(1) }
}

// refuseRequested returns why a requested run must not start any more, or the zero Result.
func refuseRequested(ctx context.Context, s Start) Result {
	if s.StartBy != 0 && ctx.Err() != nil {
		return Result{Code: exit.Unavailable, Reason: "the replica is stopping; ask again"}
	}
	if err := cronchild.CheckStartBy(s.StartBy); err != nil {
		return Result{Code: exit.Unavailable, Reason: err.Error()}
	}
	return Result{}
}

// progress returns the end of a request that has had this result.
func (r Result) progress() jobrequest.Progress {
	if r.Attempt == 0 {
		return jobrequest.Progress{State: jobrequest.Unstarted, Code: r.Code, Details: cmp.Or(r.Reason, "holdfast run gave no reason")}
	}
	return jobrequest.Progress{State: jobrequest.State(r.Outcome), Code: r.Code, Took: r.Took, Details: r.Details, Output: r.Output}
}
