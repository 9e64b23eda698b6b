//go:build soak && unix

package chaos

import (
	"context"
	"errors"
	"fmt"
	"log"
	"math/rand/v2"
	"net/http"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
)

// This file has the workloads that only the seeded run uses.

const (
	period       = 2 * time.Second       // of onceLock
	detachedTime = 50 * time.Millisecond // between Detach and the offer of the handle
	latchTime    = 4 * time.Second       // the limit of a wait
	latchPause   = 16 * time.Second      // the longest time between two latches of one client
)

// lockTogether updates the counters of all names of m.
func (w worker) lockTogether(m *holdfast.Multi) {
	for round := 0; ; round++ {
		var calls []grant
		for _, name := range m.Names() {
			g := w.newCall(name, "t", round)
			g.Indirect = true
			calls = append(calls, w.announce(g))
		}
		held, err := m.Lock(context.Background())
		exitOn(err)
		var wg sync.WaitGroup
		for _, g := range calls {
			lease := held.Lease(g.Lock)
			wg.Go(func() { w.hold(lease, g.granted(lease), false) })
		}
		wg.Wait()
		time.Sleep(thinkTime)
	}
}

// runOnce updates the counters whenever a run is due. It undoes some runs instead, and the
// history omits those: an Undo that arrives late must not erase the record of a later run.
func (w worker) runOnce(o *holdfast.Once) {
	for round := 0; ; round++ {
		g := w.newCall(o.Name(), "o", round)
		g.Indirect = true
		switch run, err := o.Start(context.Background()); {
		case err == nil && rand.N(3) == 0:
			logFault(run.Undo())
			_ = run.Unlock() // the observer logs a failure
			continue
		case err == nil:
			g = w.use(run.Lease, g.granted(run.Lease), false)
			logFault(run.Report(holdfast.RunSucceeded, ""))
			w.unlock(run.Lease, g)
		case !errors.Is(err, holdfast.ErrNotDue):
			logFault(err)
		}
		time.Sleep(rand.N(period / 2))
	}
}

// detach updates the counters, detaches the lock and offers its handle.
func (w worker) detach(m *holdfast.Mutex) {
	for round := 0; ; round++ {
		g := w.announce(w.newCall(m.Name(), "d", round))
		lease, err := m.Lock(context.Background())
		exitOn(err)
		g = w.use(lease, g.granted(lease), false)
		began := now()
		handle, err := lease.Detach(context.Background())
		logFault(err)
		g.Ended = now()
		if err != nil {
			w.report(g)
			continue
		}
		// The lock stays held for a TTL while no client knows the handle.
		time.Sleep(detachedTime)
		g.Until, g.Checked = min(now(), began+validTime), g.Ended
		w.report(g)
		w.offer(handedLock, offer{g.ID, string(handle)})
	}
}

// claim tries to adopt or release each handle, as all other clients do.
func (w worker) claim(locks *holdfast.Client) {
	var o offer
	for round := 0; ; round++ {
		o = w.nextOffer(handedLock, o)
		if rand.N(3) == 0 {
			err := locks.Release(context.Background(), holdfast.Handle(o.Text))
			if err == nil {
				w.send(http.DefaultClient, "/release", o.ID, nil)
			} else if !errors.Is(err, holdfast.ErrLost) {
				logFault(err)
			}
			continue
		}
		g := w.newCall(handedLock, "a", round)
		g.Indirect, g.Adopts = true, o.ID
		g = w.announce(g)
		if lease, err := locks.Adopt(context.Background(), holdfast.Handle(o.Text), nil); err != nil {
			w.reportFailure(g, err)
		} else {
			w.hold(lease, g.granted(lease), false)
		}
	}
}

// setLatches sets new latches and offers their names.
func (w worker) setLatches(locks *holdfast.Client) {
	for round := 0; ; round++ {
		time.Sleep(rand.N(latchPause))
		l := locks.Latch(fmt.Sprintf("%s-%d-%d", latches, w.ID, round), nil)
		set := w.callLatch(l, setLatch, func() (int, error) {
			if set, err := l.Set(context.Background(), latchCount); !set {
				return -1, err
			}
			return latchCount, nil
		})
		if set {
			w.offer(latches, offer{Text: l.Name()})
		}
	}
}

// countDown waits for each latch, and counts it down a little later, as all other clients do.
func (w worker) countDown(locks *holdfast.Client) {
	for o := w.nextOffer(latches, offer{}); ; o = w.nextOffer(latches, o) {
		l := locks.Latch(o.Text, &holdfast.LatchOptions{Wait: latchTime})
		go w.callLatch(l, awaitLatch, func() (int, error) { return 0, l.Wait(context.Background()) })
		time.AfterFunc(rand.N(pacedHoldTime), func() {
			w.callLatch(l, countLatch, func() (int, error) { return l.CountDown(context.Background()) })
		})
	}
}

// callLatch reports a call before it begins and after it ends, and returns whether it succeeded.
func (w worker) callLatch(l *holdfast.Latch, op string, call func() (remaining int, err error)) bool {
	c := latchCall{Latch: l.Name(), Op: op, Requested: now()}
	c.ID = fmt.Sprintf("%d.%s.%d", w.ID, op, c.Requested)
	w.send(http.DefaultClient, "/latch", c, nil)
	remaining, err := call()
	c.Returned, c.Succeeded, c.Refused = now(), err == nil, err != nil && !errors.Is(err, holdfast.ErrUnknown)
	if err == nil {
		c.Remaining = remaining
	}
	logFault(err)
	w.send(http.DefaultClient, "/latch", c, nil)
	return c.Succeeded
}

// logFault logs an error that a fault can cause, and exits on any other.
func logFault(err error) {
	for _, expected := range []error{holdfast.ErrUnavailable, holdfast.ErrNoQuorum, holdfast.ErrUnknown, holdfast.ErrLost, holdfast.ErrHeld} {
		if errors.Is(err, expected) {
			log.Println(err)
			return
		}
	}
	exitOn(err)
}
