package wakeup

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// lateSignal is the age of a wait after which a signal that is absent will not come.
const lateSignal = 250 * time.Millisecond

// A signalReceiver blocks on one signal at a time, and starts a poll when that is lowered. Each of
// its statements needs a poll before it, so no reply can cause a busy loop.
type signalReceiver struct {
	line signalLine
	next chan *waiter // has the choice of the latest poll

	running bool // guarded by Poller.mu
}

// chooseSignal gives the receiver the newest of the waiters whose holder may have a signal. The
// caller holds p.mu.
func (p *Poller) chooseSignal(waiters []*waiter) {
	r := &p.receiver
	if !r.line.supported.Load() {
		return
	}
	var newest *waiter
	for _, w := range waiters {
		if w.expectsSignal() && (newest == nil || w.seen.At.After(newest.seen.At)) {
			newest = w
		}
	}
	if newest == nil {
		return
	}
	select {
	case <-r.next:
	default:
	}
	r.next <- newest
	if !r.running {
		r.running = p.tasks.Go(p.receiveSignals)
	}
}

// expectsSignal requires Poller.mu.
func (w *waiter) expectsSignal() bool {
	age := time.Since(w.seen.At)
	return !w.removed && !w.noSignal && w.seen.State == sqlstore.Held && minSignalAge <= age && age < maxSignalAge
}

func (p *Poller) receiveSignals() {
	ctx, r := p.tasks.Context(), &p.receiver
	for {
		select {
		case w := <-r.next:
			p.awaitSignal(ctx, w)
			continue
		case <-time.After(linger):
		case <-ctx.Done():
		}
		r.line.close()
		p.mu.Lock()
		r.running = false
		p.mu.Unlock()
		return
	}
}

// awaitSignal may outlast the waiter, because a canceled statement costs the connection.
func (p *Poller) awaitSignal(ctx context.Context, w *waiter) {
	p.mu.Lock()
	expected := w.expectsSignal()
	p.mu.Unlock()
	if !expected {
		return
	}
	state, late := sqlstore.SignalAbsent, time.Since(w.seen.At) > lateSignal
	p.receiver.line.use(ctx, func(ctx context.Context, s sqlstore.SignalSession) (err error) {
		state, err = s.Await(ctx, signalID(w.name, w.holder))
		return err
	})
	p.mu.Lock()
	defer p.mu.Unlock()
	if state == sqlstore.SignalLowered || state == sqlstore.SignalAbsent && late {
		for _, other := range p.waiters[w.name] {
			other.noSignal = other.noSignal || other.holder == w.holder
		}
	}
	if state == sqlstore.SignalLowered {
		signal(p.added) // not p.Wake, which takes a release for proven
	}
}
