package sqlstore

import (
	"context"
	"errors"
	"sync/atomic"
	"time"
)

// A Signaler is a Backend without notifications, on which a holder can raise a signal and a waiter
// can block until that is lowered. A signal also ends with its session, so it proves nothing
// about the lock. It only makes the waiter poll at once.
type Signaler interface {
	// OpenSignals opens a connection outside the pool. It is called only if OwnsPool is true,
	// and returns errors.ErrUnsupported if this server or proxy is not fit for signals.
	OpenSignals(ctx context.Context) (SignalSession, error)
}

// A SignalSession is used by one goroutine, which closes it after any error.
type SignalSession interface {
	// Set raises some signals and lowers others, without waiting.
	Set(ctx context.Context, raise, lower []int64) error

	// Await waits for about a second at most until another session lowers a signal.
	Await(ctx context.Context, id int64) (SignalState, error)

	// Close lowers all signals of the session.
	Close()
}

// A SignalState is the result of SignalSession.Await.
type SignalState int

// The states of a signal.
const (
	SignalAbsent  SignalState = iota // it was not raised when the call began
	SignalRaised                     // it is still raised
	SignalLowered                    // it was lowered during the call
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
	store     *Store
	supported atomic.Bool

	// These belong to one goroutine at a time.
	session SignalSession
	used    time.Time
	pause   failurePause
}

func (l *signalLine) init(s *Store) {
	_, ok := s.backend.(Signaler)
	l.store = s
	l.supported.Store(ok && s.backend.OwnsPool())
}

// use calls f if there can be a session. It reports no error, because polls cover for it.
func (l *signalLine) use(ctx context.Context, f func(context.Context, SignalSession) error) {
	if !l.supported.Load() || l.pause.active() || !l.store.scarcity.hasRoom() {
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
		l.session, err = l.store.backend.(Signaler).OpenSignals(ctx)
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
