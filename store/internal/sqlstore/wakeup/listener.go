package wakeup

import (
	"context"
	"errors"
	"maps"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/conns"
)

const maxQuickLines = 4096

// recordQuickLine notes that the client's waits for name need no listener for a while; see line.View.Quick.
func (p *Poller) recordQuickLine(name string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.quickLines == nil || len(p.quickLines) >= maxQuickLines {
		p.quickLines = make(map[string]time.Time)
	}
	p.quickLines[name] = time.Now()
}

// wantsListener reports false if connections are short, or if all recent waits were in quick lines.
func (p *Poller) wantsListener() bool {
	if p.scarcity.IsCrowded() {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.quickLines, func(_ string, seen time.Time) bool { return time.Since(seen) > linger })
	if len(p.quickLines) == 0 {
		return true
	}
	others := len(p.waiters) + len(p.values)
	for name := range p.quickLines {
		if p.waiters[name] != nil {
			others--
		}
	}
	if others > 0 {
		p.otherWait = time.Now()
	}
	return time.Since(p.otherWait) < linger
}

// listenerSwitch returns a function that starts or stops the listener, if the backend has one.
func (p *Poller) listenerSwitch(ctx context.Context) func(on bool) {
	var stop context.CancelFunc
	return func(on bool) {
		if l, ok := p.backend.(sqlstore.Listener); ok && on && stop == nil {
			var listening context.Context
			listening, stop = context.WithCancel(ctx)
			p.tasks.Go(func() { p.listen(listening, l) })
		} else if !on && stop != nil {
			stop()
			stop = nil
		}
	}
}

// listen keeps a listener connected until ctx is done.
func (p *Poller) listen(ctx context.Context, l sqlstore.Listener) {
	for failures := 1; ctx.Err() == nil; failures++ {
		// The application needs the last connections more than a waiter, which can poll.
		if p.scarcity.Count(); p.scarcity.IsCrowded() {
			backoff.Sleep(ctx, conns.CountInterval) // The poller ends ctx, unless that passes first.
			continue
		}
		id := 0
		err := l.Listen(ctx, func() {
			p.mu.Lock()
			defer p.mu.Unlock()
			p.listeners++
			id, p.listener, failures = p.listeners, p.listeners, 1
			signal(p.added)
		}, p.released, p.written)
		p.mu.Lock()
		if p.listener == id {
			p.listener = 0
		}
		p.mu.Unlock()
		if errors.Is(err, errors.ErrUnsupported) {
			return
		}
		backoff.Sleep(ctx, 10*backoff.Delay(min(failures, 3))) // Polls cover the gap.
	}
}

func (p *Poller) released(d sqlstore.Digest) {
	if name, ok := p.nameOf(d); ok {
		p.Wake(name)
	}
}

func (p *Poller) written(d sqlstore.Digest, version int64) {
	if name, ok := p.nameOf(d); ok {
		p.WakeValue(name, version)
	}
}

// nameOf reports false if nothing waits for the name.
func (p *Poller) nameOf(d sqlstore.Digest) (string, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	name, ok := p.names[d]
	return name, ok
}

// updateDigest follows each change of the waiters for name. The caller holds p.mu.
func (p *Poller) updateDigest(name string) {
	switch len(p.waiters[name]) + len(p.values[name]) {
	case 0:
		delete(p.names, sqlstore.DigestOf(name))
	case 1:
		p.names[sqlstore.DigestOf(name)] = name
	}
}
