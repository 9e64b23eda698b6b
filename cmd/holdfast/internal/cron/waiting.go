package cron

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cron/alert"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/record"
	"github.com/holdfast-go/holdfast/internal/task"
)

const (
	// waitNotice is how long a tick may wait before that is logged and recorded.
	waitNotice = 5 * time.Second

	// burstNotice replaces that while the replica is only busy, as with many jobs for one tick.
	burstNotice = 45 * time.Second

	// handoverTime is how long another replica needs to record that it has a waiting tick.
	handoverTime = 2 * waitNotice

	// confirmInterval is how often the store is asked about a tick that keeps waiting.
	confirmInterval = 30 * time.Second

	busyStarting = "this replica was busy starting other jobs"
	stillTried   = "; the tick is still being tried"
	maybePaused  = "; the job may still be paused"
)

// A watcher reports a tick that waits: to the log, to the job's state, and to the hook once it is overdue.
type watcher struct {
	*follower
	stored    bool      // waits go into the job's state
	logged    int       // the attempts before the latest wait in the log, or -1
	confirmed time.Time // when the store last showed the wait
	overdue   bool      // that has been reported
}

// watch reports the tick's waits until stop is called, which returns once that has ended. It records
// them only if the tick is known to need a run, because other replicas would take it over.
func (f *follower) watch(known bool) (stop func()) {
	w := &watcher{follower: f, stored: known && !f.job().Each, logged: -1}
	return task.Start(f.ctx, func(ctx context.Context) {
		for pause := waitNotice; backoff.Sleep(ctx, pause); {
			pause = w.check()
		}
	})
}

// check reports what is new, and returns the time until it should be called again.
func (w *watcher) check() time.Duration {
	s := w.currentWait()
	if s.since.IsZero() {
		return waitNotice
	}
	if left := waitNotice - time.Since(s.since); left > 0 {
		return left
	}
	inBurst := s.obstacle == "" || s.obstacle == busyStarting
	if inBurst && time.Since(s.since) < burstNotice {
		return waitNotice
	}
	s.obstacle = cmp.Or(s.obstacle, "the attempt was slow to start")
	_, outage := w.store.Outage()
	unlogged := !s.planned && w.logged < s.attempts
	overdue := !w.overdue && s.attempts == 0 && w.isOverdue()
	// The tick may have run elsewhere since, and a loss of data erases the wait.
	stale := w.confirmed.Before(s.since) || time.Since(w.confirmed) >= confirmInterval
	refresh := stale && outage == nil
	if !unlogged && !overdue && !refresh {
		return waitNotice
	}
	waits, paused := w.confirm(s)
	if !waits {
		w.wait.end(s.attempts)
		w.wait.leaveQueue()
		return waitNotice
	}
	if paused {
		s.obstacle, overdue = s.obstacle+maybePaused, false
	}
	if unlogged {
		w.logged = s.attempts
		w.logf("waiting", "is waiting: %s"+stillTried, s.obstacle)
	}
	if overdue {
		w.overdue = true
		w.logf("overdue", "is overdue: %s"+stillTried, s.obstacle)
		w.alertWaiting(alert.Overdue, s.obstacle)
	}
	if _, outage := w.store.Outage(); outage != nil {
		return waitNotice
	}
	if !w.stored || w.recordWait(w.daemonCtx, s) {
		w.confirmed = time.Now()
	}
	return waitNotice
}

// currentWait also says why the queue of starts does not move, which the follower in it cannot see.
func (f *follower) currentWait() waitState {
	s := f.wait.get()
	if s.obstacle == busyStarting && f.room.WasFullWithin(waitNotice) {
		s.obstacle = "the store had no connections to spare"
	}
	return s
}

// isOverdue is false for a short gap, after which the tick is reported as missed anyway.
func (w *watcher) isOverdue() bool {
	limit := min(w.tick.Time.Sub(w.tick.Previous), record.MaxLateness)
	return w.gap() > record.MaxLateness && w.Now().Sub(w.tick.Time) > limit
}

// confirm asks the store, because a follower that is blocked does not. Without an answer the tick
// waits, and paused is the last that this replica has heard.
func (w *watcher) confirm(s waitState) (waits, paused bool) {
	if w.job().Each {
		return true, false
	}
	if r, err := w.store.Ticks(w.daemonCtx, w.name); err == nil {
		last := r.LastRun
		begun := last.Tick.Equal(w.tick.Time) && !last.Starting
		triedAgain := last.Attempt > s.attempts || last.Outcome == holdfast.RunInProgress
		movedOn := begun && (triedAgain || isDone(last))
		if movedOn || last.Tick.After(w.tick.Time) {
			return false, false
		}
	}
	state, err := w.readState(w.daemonCtx)
	if err != nil && state.Paused() {
		return true, true
	}
	return !state.Skips(w.tick.Time), false
}

// recordWait tells operators, and the replicas that start later, that the tick is still being tried.
// It reports false if that is worth repeating.
func (f *follower) recordWait(ctx context.Context, s waitState) bool {
	ctx, cancel := context.WithTimeout(ctx, statePatience)
	defer cancel()
	wait := record.Wait{Tick: f.tick.Time, Attempts: s.attempts, Since: s.since, Until: f.deadline(), Host: f.Host, Reason: s.obstacle}
	err := f.store.NoteWait(ctx, f.name, wait)
	return ctx.Err() == nil && !errors.Is(err, holdfast.ErrUnavailable)
}

// waitsElsewhere reports whether another replica has or had the tick, which follows the given run.
func (f *follower) waitsElsewhere(last holdfast.RunInfo) bool {
	attempts := 0
	if last.Tick.Equal(f.tick.Time) {
		attempts = last.Attempt
	}
	return f.store.IsWaiting(f.daemonCtx, f.name, f.tick.Time, attempts)
}
