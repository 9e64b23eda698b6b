package wakeup

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// A valueWaiter is a call of WaitValue. The engine repeats that call every few seconds, so
// it does not make polls more frequent, and needs none while it can rely on the listener.
type valueWaiter struct {
	version int64
	woken   chan struct{}
	watched int // the value of Poller.listener at the last poll
}

func (w *valueWaiter) see(version int64) {
	if version != w.version {
		signal(w.woken)
	}
}

// WatchValue sends on woken if the value of name has another version, until stop is called.
func (p *Poller) WatchValue(name string, version int64) (woken <-chan struct{}, stop func()) {
	w := &valueWaiter{version: version, woken: make(chan struct{}, 1)}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.values[name] = append(p.values[name], w)
	p.updateDigest(name)
	p.keepRunning()
	return w.woken, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.used = time.Now()
		p.values[name] = slices.DeleteFunc(p.values[name], func(x *valueWaiter) bool { return x == w })
		if len(p.values[name]) == 0 {
			delete(p.values, name)
		}
		p.updateDigest(name)
	}
}

// WakeValue wakes the waiters that have seen another version.
func (p *Poller) WakeValue(name string, version int64) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, w := range p.values[name] {
		w.see(version)
	}
}

// pollValues checks the value waiters that expect no notification. It returns the number
// of names.
func (p *Poller) pollValues() int {
	due := make(map[string][]*valueWaiter)
	p.mu.Lock()
	listener := p.listener
	for name, ws := range p.values {
		if listener == 0 || slices.ContainsFunc(ws, func(w *valueWaiter) bool { return w.watched != listener }) {
			due[name] = slices.Clone(ws)
		}
	}
	p.mu.Unlock()
	if len(due) == 0 {
		return 0
	}
	var versions map[string]int64
	err := p.sender.Background(func(ctx context.Context) (err error) {
		versions, err = p.backend.PollValues(ctx, slices.Sorted(maps.Keys(due)))
		return sqlstore.IgnoreNoTable(err) // This table is optional, so the others need no new check.
	})
	if err != nil {
		return 0 // The engine's next Get reports the failure.
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	for name, ws := range due {
		for _, w := range ws {
			w.watched = listener
			w.see(versions[name])
		}
	}
	return len(due)
}
