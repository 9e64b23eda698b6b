package wakeup

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/conns"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
)

const (
	// Only holds and waits between these ages use signals. Polls are frequent during a shorter
	// one, and add at most a hundredth to a longer one.
	minSignalAge = 10 * time.Millisecond
	maxSignalAge = 100 * line.MaxPoll
)

func signalID(name, owner string) int64 { return sqlstore.TicketID(name, owner) }

// A signalLine opens a session on demand, if the server has connections to spare.
type signalLine struct {
	signaler  sqlstore.Signaler
	hasRoom   func() bool // reports whether the server has connections to spare
	supported atomic.Bool

	// These belong to one goroutine at a time.
	session sqlstore.SignalSession
	used    time.Time
	pause   conns.FailurePause
}

func (l *signalLine) init(pool sqlstore.Pool, hasRoom func() bool) {
	signaler, ok := pool.(sqlstore.Signaler)
	l.signaler, l.hasRoom = signaler, hasRoom
	l.supported.Store(ok && pool.OwnsPool())
}

// use calls f if there can be a session. It reports no error, because polls cover for it.
func (l *signalLine) use(ctx context.Context, f func(context.Context, sqlstore.SignalSession) error) {
	if !l.supported.Load() || l.pause.Active() || !l.hasRoom() {
		l.close()
		return
	}
	l.send(ctx, f)
}

// send is like use, but does not count the server's connections.
func (l *signalLine) send(ctx context.Context, f func(context.Context, sqlstore.SignalSession) error) {
	ctx, cancel := context.WithTimeout(ctx, send.BackgroundTimeout)
	defer cancel()
	var err error
	if l.session == nil {
		l.session, err = l.signaler.OpenSignals(ctx)
	}
	if err == nil {
		err = f(ctx, l.session)
	}
	l.pause.Record(err != nil)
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
