package sqlstore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

const (
	// Only holds and waits between these ages use signals. Polls are frequent during a shorter
	// one, and add at most a hundredth to a longer one.
	minSignalAge = 10 * time.Millisecond
	maxSignalAge = 100 * maxPoll
)

func signalID(name, owner string) int64 { return ticketID(name, owner) }

// A signalLine opens a session on demand, if the server has connections to spare.
type signalLine struct {
	signaler  Signaler
	hasRoom   func() bool // reports whether the server has connections to spare
	supported atomic.Bool

	// These belong to one goroutine at a time.
	session SignalSession
	used    time.Time
	pause   failurePause
}

func (l *signalLine) init(pool Pool, hasRoom func() bool) {
	signaler, ok := pool.(Signaler)
	l.signaler, l.hasRoom = signaler, hasRoom
	l.supported.Store(ok && pool.OwnsPool())
}

// use calls f if there can be a session. It reports no error, because polls cover for it.
func (l *signalLine) use(ctx context.Context, f func(context.Context, SignalSession) error) {
	if !l.supported.Load() || l.pause.active() || !l.hasRoom() {
		l.close()
		return
	}
	l.send(ctx, f)
}

// send is like use, but does not count the server's connections.
func (l *signalLine) send(ctx context.Context, f func(context.Context, SignalSession) error) {
	ctx, cancel := context.WithTimeout(ctx, backgroundTimeout)
	defer cancel()
	var err error
	if l.session == nil {
		l.session, err = l.signaler.OpenSignals(ctx)
	}
	if err == nil {
		err = f(ctx, l.session)
	}
	l.pause.record(err != nil)
	if l.used = time.Now(); err != nil {
		l.supported.Store(!errors.Is(err, errors.ErrUnsupported))
		l.close()
	}
}

func (l *signalLine) close() {
	if l.session != nil {
		l.session.Close()
		l.session = nil
	}
}
