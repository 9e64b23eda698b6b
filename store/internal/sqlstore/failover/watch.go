package failover

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/send"
	"github.com/holdfast-go/holdfast/store/internal/standin"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
)

const (
	// Interval is the time between two watches.
	Interval = time.Second
	// minPatience is how long a watch waits for the client's own connection, and for its reply.
	minPatience = 250 * time.Millisecond
	// spareTime is how soon a watch expects a spare connection while the application fills its pool.
	// Without that, each watch would open a connection of its own.
	spareTime = 500 * time.Millisecond
	// patientLimit is long, because the end of a statement costs its connection, and a slow or full server may give no other.
	patientLimit = 30 * time.Second
)

var (
	errMissing = storeutil.Temporary("the lock table does not name its server")
	errChanged = storeutil.Temporary("the lock has changed since it was read")
)

// Patience implements standin.Server.
func (g *Guard) Patience() time.Duration {
	patience := minPatience + 2*time.Duration(g.latency.Load())
	if !g.backend.OwnsPool() && g.backend.Full() {
		patience += spareTime
	}
	return patience
}

// Beside implements standin.Config.Beside. The attempt neither waits for other requests nor takes an
// idle connection, because they probably share the fate of the overdue one.
func (g *Guard) Beside(ctx context.Context) (_ context.Context, end func(error)) {
	ctx, closeAside := g.backend.Aside(send.Unlimited(ctx), g.besideLimit())
	return ctx, func(err error) {
		if closeAside(); err == nil && g.patient.Load() > 0 && g.backend.OwnsPool() {
			g.backend.CloseIdle(0)
		}
	}
}

func (g *Guard) besideLimit() time.Duration { return 8 * g.Patience() }

// Watch implements standin.Server. It creates no table.
func (g *Guard) Watch(ctx context.Context, w standin.Watch) (status standin.Status, err error) {
	if !w.Beside && g.slow.Load() && g.backend.OwnsPool() { // Slow renewals need the client's connection all the time.
		var end func()
		ctx, end = g.backend.Aside(send.Unlimited(ctx), g.besideLimit())
		defer end()
		w.Beside = true
	}
	limit := g.besideLimit()
	if !w.Beside {
		ctx, limit = lockerr.WithDue(lockerr.Patient(ctx), time.Now().Add(spareTime)), patientLimit
		g.patient.Add(1)
		defer g.patient.Add(-1)
	}
	sent := time.Now()
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	status, err = g.request(ctx, send.Watching, g.watch)
	g.slow.Store(time.Since(sent) >= min(limit, sqlstore.Pause))
	return status, err
}

func (g *Guard) request(ctx context.Context, rank send.Rank, f func(context.Context) (*reading, error)) (standin.Status, error) {
	var r *reading
	err := g.sender.Request(ctx, rank, func(ctx context.Context) error {
		return g.sender.WithTables(ctx, send.CreateNothing, func() (err error) {
			r, err = f(ctx)
			return err
		})
	})
	if err != nil {
		return standin.Status{}, err
	}
	return r.Status, nil
}

func (g *Guard) watch(ctx context.Context) (*reading, error) {
	sent := time.Now()
	row, err := g.backend.Life(ctx)
	if err != nil {
		return nil, err
	}
	g.measure(time.Since(sent))
	missing := !row.Current && row.Since == 0
	switch missedBefore := g.missed.Swap(missing); {
	case row.Current:
		return g.record(row), nil
	case missing && !missedBefore: // A restore may be about to load the row, and would collide with a new one.
		return nil, errMissing
	case !g.backend.HasSeveralHosts():
		return g.settle(ctx)
	}
	// The server grants nothing until its life has begun, so the stand-ins need not wait for the other hosts.
	if !g.beginning.Swap(true) {
		g.tasks.Go(func() {
			defer g.beginning.Store(false)
			ctx, cancel := context.WithTimeout(send.Unlimited(g.tasks.Context()), send.BackgroundTimeout)
			defer cancel()
			_, _ = g.request(ctx, send.Unattended, g.settle) // The next watch tries again.
		})
	}
	r := &reading{pauses: true}
	r.ID, r.Opens = "before "+sent.String(), time.Now().Add(sqlstore.Pause)
	g.latest.Store(r)
	return r, nil
}

// Prolong implements standin.Server.
func (g *Guard) Prolong(ctx context.Context, _ string) (standin.Status, error) {
	return g.request(send.Unlimited(ctx), send.Urgent, func(ctx context.Context) (*reading, error) {
		if err := g.backend.ProlongPause(ctx); err != nil {
			return nil, err
		}
		return g.settle(ctx)
	})
}
