package drillcmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/connect"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/outage"
	"github.com/holdfast-go/holdfast/internal/task"
)

// A workload has the clients of a drill, and the goroutines that lock with them.
type workload struct {
	plan   plan
	ledger *ledger
	dial   dialFunc

	// The last client holds nothing for long. It tries the names that the others hold.
	clients []*holdfast.Client

	began   time.Time
	running context.Context
	stop    context.CancelFunc
	workers sync.WaitGroup
	watcher func() // stops the goroutine that reads the clock
}

type dialFunc func(context.Context, holdfast.Options) (*holdfast.Client, error)

// startWorkload returns once each name has been locked, and the long leases are held.
func startWorkload(ctx context.Context, prefix string, ttl time.Duration, dial dialFunc) (*workload, error) {
	w := &workload{ledger: newLedger(), dial: dial}
	first, err := w.open(ctx)
	if err != nil {
		return nil, err
	}
	w.plan = newPlan(first.Store(), prefix, ttl)
	w.clients = []*holdfast.Client{first}
	long, err := w.prepare(ctx)
	if err != nil {
		for _, lease := range long {
			_ = lease.Unlock() // Close repeats a release that fails.
		}
		closeAll(w.clients...)
		return nil, err
	}
	w.start(long)
	return w, nil
}

func (w *workload) open(ctx context.Context) (*holdfast.Client, error) {
	return w.dial(ctx, holdfast.Options{Label: "drill", Observer: w.ledger.observe, Deadlocks: holdfast.IgnoreDeadlocks})
}

// prepare opens the other clients and takes the long leases. It also locks the other names once,
// so that a missing permission is an error and no interruption.
func (w *workload) prepare(ctx context.Context) (long []*holdfast.Lease, err error) {
	for range w.plan.holders {
		c, err := w.open(ctx)
		if err != nil {
			return nil, err
		}
		w.clients = append(w.clients, c)
	}
	for i, name := range w.plan.names() {
		tripleIndex := slices.IndexFunc(w.plan.triples, func(t triple) bool { return t.long == name })
		c := w.clients[i%len(w.clients)]
		if tripleIndex >= 0 {
			c = w.holder(tripleIndex)
		}
		lease, err := w.mutex(c, name).TryLock(ctx)
		switch {
		case errors.Is(err, holdfast.ErrHeld):
			return long, fmt.Errorf("%w; another drill has this --name, or has left this lock until its TTL ends", err)
		case err != nil:
			return long, err
		case tripleIndex >= 0:
			long = append(long, lease)
		default:
			if err := lease.Unlock(); err != nil {
				return long, err
			}
		}
	}
	return long, nil
}

func (w *workload) holder(triple int) *holdfast.Client { return w.clients[triple%w.plan.holders] }

func (w *workload) mutex(c *holdfast.Client, name string) *holdfast.Mutex {
	return c.Mutex(name, &holdfast.MutexOptions{TTL: w.plan.ttl, Patience: -1})
}

func (w *workload) start(long []*holdfast.Lease) {
	w.began = time.Now()
	w.running, w.stop = context.WithCancel(context.Background())
	w.ledger.open(w.plan)
	w.watcher = task.Start(context.Background(), func(watching context.Context) {
		for backoff.Sleep(watching, tick) {
			w.ledger.review()
		}
	})

	for i, triple := range w.plan.triples {
		// Each triple acts at another moment of a period.
		phase := func(period time.Duration) time.Duration {
			return period * time.Duration(i) / time.Duration(len(w.plan.triples))
		}
		c, first := w.holder(i), w.ledger.begin(long[i], 0)
		renewalPhase := w.plan.ttl / 3 * time.Duration(i%w.plan.holders) / time.Duration(w.plan.holders)
		w.workers.Go(func() { w.keepLong(c, first, renewalPhase) })
		w.every(4*w.plan.beat, phase(4*w.plan.beat), func() { w.holdYoung(c, triple.young) })
		w.every(w.plan.beat, phase(w.plan.beat), func() { w.holdFor(w.try(c, triple.pulse, true), w.plan.beat/2) })
	}
	for _, c := range w.clients[:w.plan.holders] {
		w.workers.Go(func() { w.contend(c) })
	}
	checker := w.clients[w.plan.holders]
	w.every(2*w.plan.beat, 0, func() { w.tryHeld(checker) })
	w.every(w.plan.beat, 0, func() { w.findStranded(checker) })
	w.every(w.plan.visit, 0, w.visit)
}

// finish releases the locks and closes the clients. It returns the result and the last events.
func (w *workload) finish() (result, []event) {
	w.ledger.noteStop()
	w.stop()
	w.workers.Wait()
	w.watcher()
	r := w.ledger.result()
	r.ttlRefused = !w.allows(outage.TTL(r.longestPause))
	events := w.ledger.takeEvents() // The time that closing takes is no stall.
	closeAll(w.clients...)
	return r, events
}

// allows reports whether the store accepts a TTL. A call checks its options before its context.
func (w *workload) allows(ttl time.Duration) bool {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	_, err := w.clients[0].Mutex(w.plan.busy, &holdfast.MutexOptions{TTL: ttl}).TryLock(ctx)
	return !errors.Is(err, holdfast.ErrInvalid)
}

func closeAll(clients ...*holdfast.Client) {
	ctx, cancel := context.WithTimeout(context.Background(), connect.CloseTimeout)
	defer cancel()
	var closing sync.WaitGroup
	for _, c := range clients {
		closing.Go(func() { _ = c.Close(ctx) }) // A lock that cannot be released expires.
	}
	closing.Wait()
}

// every calls f at the given moment of each period, unless the previous call is still running.
func (w *workload) every(period, phase time.Duration, f func()) {
	w.workers.Go(func() {
		for backoff.Sleep(w.running, period-(time.Since(w.began)+period-phase)%period) {
			f()
		}
	})
}

// try returns the tenure of a new lease, or nil.
func (w *workload) try(c *holdfast.Client, name string, timed bool) *tenure {
	t, _ := w.tryOrFail(c, name, timed)
	return t
}

func (w *workload) tryOrFail(c *holdfast.Client, name string, timed bool) (t *tenure, err error) {
	floor := w.ledger.floor(name)
	err = w.ledger.call(w.running, timed, func() error {
		// The end of the drill does not cancel the request, so its grant is released like any other.
		lease, err := w.mutex(c, name).TryLock(context.Background())
		if err == nil {
			t = w.ledger.begin(lease, floor)
		}
		return err
	})
	return t, err
}

// await waits for d, and reports whether the lease and the drill have lasted.
func (w *workload) await(t *tenure, d time.Duration) bool {
	if d == 0 {
		return true
	}
	select {
	case <-time.After(d):
		return true
	case <-t.lease.Context().Done():
	case <-w.running.Done():
	}
	return false
}

// holdFor releases t after d, or sooner if the lease or the drill ends. It accepts nil.
func (w *workload) holdFor(t *tenure, d time.Duration) {
	if t == nil {
		return
	}
	w.await(t, d)
	w.ledger.noteLoss(t, t.lease.Check())
	w.ledger.noteLoss(t, w.ledger.call(w.running, true, t.lease.Unlock))
	w.ledger.end(t)
}

// keepLong holds a name until the drill ends. It replaces the first lease after phase, so that the
// clients renew at different times, and an outage meets one of them at a bad moment.
func (w *workload) keepLong(c *holdfast.Client, first *tenure, phase time.Duration) {
	const forever = 100 * 365 * 24 * time.Hour
	w.holdFor(first, cmp.Or(phase, forever))
	for w.running.Err() == nil {
		w.holdFor(w.try(c, first.lease.Name(), true), forever)
		backoff.Sleep(w.running, w.plan.beat)
	}
}

// holdYoung holds a name for two beats. It keeps the lease through an interruption, so that the
// other clients can try the name afterwards.
func (w *workload) holdYoung(c *holdfast.Client, name string) {
	t := w.try(c, name, true)
	if t == nil {
		return
	}
	lasts := w.await(t, 2*w.plan.beat)
	for lasts && !w.ledger.isSettled() {
		lasts = w.await(t, w.plan.beat)
	}
	w.holdFor(t, 0)
}

// contend takes turns on the busy name. The ledger hears of its failed requests as events.
func (w *workload) contend(c *holdfast.Client) {
	for w.running.Err() == nil {
		floor := w.ledger.floor(w.plan.busy)
		lease, err := w.mutex(c, w.plan.busy).Lock(w.running)
		if err != nil {
			_ = w.ledger.call(w.running, false, func() error { return err })
			backoff.Sleep(w.running, w.plan.beat)
			continue
		}
		w.holdFor(w.ledger.begin(lease, floor), w.plan.busyHold)
	}
}

// tryHeld tries the names that have a lease. Their order is random, because a failure ends the round.
func (w *workload) tryHeld(c *holdfast.Client) {
	for _, i := range rand.Perm(len(w.plan.triples)) {
		for _, name := range []string{w.plan.triples[i].young, w.plan.triples[i].long} {
			if w.running.Err() != nil || !w.ledger.isHeld(name) {
				continue
			}
			t, err := w.tryOrFail(c, name, false)
			if isFailure(err) {
				return
			}
			w.holdFor(t, 0)
		}
	}
}

// visit connects anew, which is the only way to find a second master behind a proxy. A new client
// also has no token that it must exceed, so it shows whether the store's tokens grow.
func (w *workload) visit() {
	// A proxy that picks its servers in turn would otherwise give every visitor the same one.
	if rand.N(2) == 0 {
		w.withNewClient(func(*holdfast.Client) {})
	}
	w.withNewClient(func(c *holdfast.Client) {
		w.tryHeld(c)
		w.holdFor(w.try(c, w.plan.visited, false), 0)
	})
}

func (w *workload) withNewClient(f func(*holdfast.Client)) {
	if w.running.Err() != nil {
		return
	}
	var c *holdfast.Client
	err := w.ledger.call(w.running, false, func() (err error) {
		c, err = w.open(context.Background()) // At the end, its outcome shows whether the store has recovered.
		return err
	})
	if err == nil {
		f(c)
		w.workers.Go(func() { closeAll(c) }) // Waiting for a Close that hangs would look like a recovery.
	}
}

// findStranded looks up the names that have had no lease for too long.
func (w *workload) findStranded(c *holdfast.Client) {
	for _, name := range w.plan.names() {
		if name == w.plan.visited || !w.ledger.mayBeStranded(name) {
			continue
		}
		var holders []holdfast.Holder
		err := w.ledger.call(w.running, false, func() (err error) {
			holders, err = c.HoldersOf(w.running, name)
			return err
		})
		if err != nil {
			return
		}
		fingerprint := ""
		if i := slices.IndexFunc(holders, w.shouldRelease); i >= 0 {
			fingerprint = holders[i].Fingerprint
		}
		w.ledger.noteHold(name, fingerprint)
	}
}

// shouldRelease reports whether h is the hold of a client that still runs. A visitor that closes
// during an interruption may leave its lock, as the guarantees allow.
func (w *workload) shouldRelease(h holdfast.Holder) bool {
	return !h.Unsure && slices.ContainsFunc(w.clients, func(c *holdfast.Client) bool { return h.Owner != "" && strings.HasPrefix(c.ID(), h.Owner) })
}
