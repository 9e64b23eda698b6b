package wakeup

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/conns"
)

const (
	// linger is how long the goroutine and its listener outlast the last wait.
	linger = 4 * time.Second
	// newWait is the age up to which a wait is a conns.NewWait.
	newWait = 5 * time.Second
	// pausePerName keeps many waiters from occupying the connection.
	pausePerName = 50 * time.Microsecond
)

func (l *Line) keepRunningLocked() {
	l.used.Store(true)
	l.active = time.Now()
	if !l.running {
		l.running = true
		l.tasks.Go(l.run)
	}
}

// run is the line's goroutine.
func (l *Line) run() {
	ctx := l.tasks.Context()
	var valuesDue time.Time
	for refreshDue := time.Now().Add(beat); ctx.Err() == nil; {
		due, delay, waits := l.due()
		if !waits {
			if l.tendListener(false); l.stopIfIdle() {
				return
			}
			continue
		}
		names := len(due)
		l.poll(due)
		if !time.Now().Before(refreshDue) {
			refreshDue = time.Now().Add(beat)
			l.refresh(l.unread())
		}
		l.tendListener(true)
		delay = min(delay, time.Until(refreshDue))
		if left := time.Until(valuesDue); left > 0 {
			delay = min(delay, left)
		} else if n, awaited := l.pollValues(); awaited {
			pause := max(4*l.scarcity.LoginPause(conns.NoWait), MaxPoll) // Nobody waits behind them.
			names, valuesDue, delay = names+n, time.Now().Add(pause), min(delay, pause)
		}
		backoff.Sleep(ctx, time.Duration(names-1)*pausePerName)
		if len(due) == 0 {
			_, _ = l.tasks.SleepOrWake(ctx, delay, l.changed)
		}
	}
}

func (l *Line) stopIfIdle() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running = time.Since(l.active) < linger
	return !l.running
}

// due returns the tickets to read, or else the time until there are some. It also reports whether
// anything has waited recently.
func (l *Line) due() (due []*ticket, delay time.Duration, waits bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	now, delay, need := time.Now(), beat, conns.NoWait
	if len(l.values) > 0 {
		need = conns.LongWait
	}
	for _, q := range l.queues {
		for t := range q.front {
			need = max(need, t.need(now))
			left := t.due.Sub(now)
			switch {
			case !t.isWaiting(): // It may never come back, and would then hide the next ticket.
				left = MaxPoll
			case t.again:
				left = 0
				fallthrough
			case left < now.Sub(t.read): // Those that are due soon join in, so that idle lines share their statements.
				due = append(due, t)
			}
			delay = min(delay, left)
		}
	}
	if need != conns.NoWait {
		l.active = now
	}
	l.scarcity.SetNeed(need)
	if delay > 0 {
		due = nil
	}
	return due, delay, now.Sub(l.active) < linger
}

// need gives the last connections to the first waiters, so that those are awake when their turn comes.
func (t *ticket) need(now time.Time) conns.Need {
	need := conns.LongWait
	if now.Sub(t.arrived) < newWait {
		need = conns.NewWait
	}
	if isMoving := now.Sub(t.moved) < 2*beat; isMoving {
		need = max(need, conns.NextTurn-conns.Need(min(t.distance, 4)+t.distance/nearTurns))
	}
	return need
}

// unread returns the waiting tickets that no poll refreshes. It also drops the records that have ended.
func (l *Line) unread() (tickets []*ticket) {
	l.mu.Lock()
	defer l.mu.Unlock()
	isOld := func(t *ticket) bool { return t.wake == nil && time.Since(t.used) > sqlstore.Retention }
	maps.DeleteFunc(l.granted, func(_ int64, t *ticket) bool { return isOld(t) })
	maps.DeleteFunc(l.contended, func(_ string, at time.Time) bool { return time.Since(at) > MaxPoll })
	for _, t := range l.tickets {
		if isOld(t) {
			l.removeLocked(t)
		}
	}
	for _, q := range l.queues {
		front := slices.Collect(q.front)
		for _, t := range q.stored {
			if t.wake != nil && !slices.Contains(front, t) {
				tickets = append(tickets, t)
			}
		}
	}
	return tickets
}
