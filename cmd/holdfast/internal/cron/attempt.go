package cron

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/connlimit"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/record"
)

// attempt makes an attempt once the replica has room for it.
func (f *follower) attempt() verdict {
	switch {
	case f.Member.Holds(f.job()):
		f.blockedBy("this replica was checking whether another has an earlier version of the line")
		return pending
	case f.Member.RanBeforeEdit(f.name, f.tick.Time):
		f.logf("skipped", "skipped, because another replica has run an earlier version of the line")
		return settled
	case f.isInDoubt():
		return pending
	}
	if !f.job().Overlap {
		if _, busy := f.running.LoadOrStore(f.name, true); busy {
			f.blockedBy("an earlier run was still going on this replica")
			return pending
		}
		defer f.running.Delete(f.name)
	}
	polled, before := time.Now(), f.wait.get()
	if f.ctx.Err() != nil { // The earlier obstacle stays.
		return pending
	}
	queued := f.wait.enterQueue(f.ctx)
	defer f.wait.leaveQueue()
	if !f.jobs.TryAcquire(1) {
		f.blockedBy("this replica had no room within --max-jobs")
		if f.jobs.Acquire(queued, 1) != nil {
			return pending
		}
	}
	defer f.jobs.Release(1)
	f.blockedBy(busyStarting)
	var seat *connlimit.Seat
	if !f.job().Unlocked() { // Such a job has no connection of its own.
		seat = f.room.Enter(queued, f.tick.Next.Sub(f.Now())/2)
		if seat == nil {
			return pending
		}
		defer seat.Leave()
	}
	if f.starting.Acquire(queued, 1) != nil {
		return pending
	}
	started := sync.OnceFunc(func() { f.starting.Release(1) })
	defer started()
	if time.Since(polled) > minPoll/10 {
		if v := f.poll(f.daemonCtx); v != due {
			return v
		}
	}
	if !f.job().Each {
		if v := f.checkState(); v != due {
			return v
		}
	}
	if f.ctx.Err() != nil || f.tooLate() || f.isInDoubt() { // The state may have shown a loss.
		return pending
	}
	f.wait.set(before) // The queues are no obstacle any more.
	return f.start(func() {
		f.wait.end(f.used)
		started()
		seat.Start()
	})
}

// isInDoubt reports whether the tick must wait for the other replicas to write back what they know.
func (f *follower) isInDoubt() bool {
	if f.job().Each {
		return false
	}
	obstacle := f.losses.Doubt(f.tick.Time)
	if obstacle != "" {
		f.blockedBy(obstacle)
	}
	return obstacle != ""
}

// start makes an attempt now.
func (f *follower) start(started func()) verdict {
	s := Start{Job: f.job(), Tick: f.tick}
	var r Result
	var run holdfast.RunInfo
	switch {
	case s.Job.Overlap && !s.Job.Each:
		r, run = f.overlap(s, started)
	default:
		recorded, cancel := context.WithCancel(context.Background())
		s.Ended = func(r Result) { f.reportUnrecorded(recorded, r.complete(run)) }
		r = f.Attempt(s, func(token int64) {
			started()
			run = f.newRun(s, token)
			f.reportCrash()
		})
		cancel()
		if !s.Job.Each {
			f.noteOwnRun(r.complete(run))
			f.spread.record(r.Attempt > 0)
		}
	}
	switch {
	case r.Outcome == holdfast.RunSucceeded: // Even if that is not on record, this replica knows.
		return settled
	case r.Attempt > 0:
		f.used = max(f.used+1, r.Attempt)
		f.own = f.used
		if f.ownFailure(r.complete(run)); s.Job.Unlocked() {
			f.reportExhausted(f.ownRun, "has no attempt left: "+describeAttempt(f.ownRun))
			return settled
		}
	default:
		f.refusals++
		f.notBefore = time.Now().Add(f.backoff(f.refusals))
		f.blockedBy(r.Reason)
		if r.Broken {
			f.markBroken(r.Reason)
		}
	}
	return pending
}

// noteOwnRun remembers an attempt of this replica, whose record it may never read.
func (f *follower) noteOwnRun(run holdfast.RunInfo) {
	run.Due, run.Schedule, run.Period = f.tick.Next, f.tick.Schedule, f.gap()
	f.store.NoteRun(f.name, run)
}

func (d *Daemon) connections(ctx context.Context) (driver.Connections, error) {
	c, err := d.Client()
	if err != nil {
		return driver.Connections{}, err
	}
	return admin.Of(c).Connections(ctx)
}

// takeTurn keeps the replicas from each taking the same last connections. Without the group's
// record, it is always their turn.
func (d *Daemon) takeTurn(ctx context.Context) bool {
	taken := false
	err := d.store.UpdateGroup(ctx, d.Group, func(g *record.GroupState, now time.Time) bool {
		taken = now.Sub(g.Turn).Abs() > connlimit.TurnTime
		if taken {
			g.Turn = now
		}
		return taken
	})
	return taken || err != nil
}
