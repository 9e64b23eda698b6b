package sentinel

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// pauseLimit ends a pause whose leader has died or is stuck. The leader sees the promotion in
// a poll that it sends once a second, and that has taken two. Recovery is promised within five.
const pauseLimit = 4 * time.Second

// A pause lasts from the announcement of a failover until its outcome.
type pause struct {
	master string // the one that is to be replaced
	limit  *time.Timer
}

// A period is a time in which requests are either held back or sent to one master. It is immutable.
type period struct {
	moves   uint64
	since   time.Time
	resumed chan struct{} // nil unless requests are held back; closed when that ends
}

// Await waits while requests must be held back, and returns how often the master has moved.
//
// A caller calls it before a request, and again after the reply. If the counts differ, the new
// master may lack the request's effect.
func (m *Master) Await(ctx context.Context) (moves uint64, err error) {
	for {
		p := m.period.Load()
		if p.resumed == nil {
			return p.moves, nil
		}
		m.start.Do(m.begin)
		select {
		case <-p.resumed:
		case <-ctx.Done():
			return 0, ctx.Err()
		case <-m.tasks.Context().Done():
			return 0, driver.ErrClosed
		}
	}
}

// SteadySince reports whether there has been neither a pause nor a move since t.
func (m *Master) SteadySince(t time.Time) bool {
	p := m.period.Load()
	return p.resumed == nil && p.since.Before(t)
}

// beginPauseLocked holds requests back. A further announcement does not prolong a pause.
func (m *Master) beginPauseLocked(master string) {
	if m.pause != nil {
		return
	}
	p := &pause{master: master}
	p.limit = time.AfterFunc(pauseLimit, func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.pause == p {
			m.endPauseLocked()
		}
	})
	m.pause = p
	m.updatePeriodLocked()
}

func (m *Master) endPauseLocked() {
	if m.pause != nil {
		m.pause.limit.Stop()
		m.pause = nil
		m.updatePeriodLocked()
	}
}

func (m *Master) updatePeriodLocked() { m.setPeriodLocked(m.starting || m.pause != nil) }

func (m *Master) setPeriodLocked(held bool) {
	resumed := m.period.Load().resumed
	switch {
	case held && resumed == nil:
		m.period.Store(&period{resumed: make(chan struct{})})
	case !held && resumed != nil:
		m.period.Store(&period{moves: m.moves, since: time.Now()})
		close(resumed)
	}
}
