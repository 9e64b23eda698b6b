//go:build soak && unix

package promises

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A workload has clients whose leases begin, are handed over and end at all times.
type workload struct {
	ledger  ledger
	clients [4]*holdfast.Client
	running sync.WaitGroup

	calls      context.Context // ends calls that hang
	active     context.Context // ends shortly after the operation
	hangUp     context.CancelFunc
	deactivate context.CancelFunc
}

func startWorkload(s *site) *workload {
	w := &workload{}
	w.calls, w.hangUp = context.WithCancel(s.Context())
	w.active, w.deactivate = context.WithCancel(w.calls)
	for i := range w.clients {
		w.clients[i] = s.client()
		servertest.Check(s, kind{name: "first", mode: mutex}.hold(w.calls, w.clients[i], 0))
	}
	beat := 40 * time.Millisecond // Each write waits for the disk.
	if s.Store.Has(stores.Volatile) {
		beat = 20 * time.Millisecond
	} else if s.Store.Has(stores.Conditional) {
		beat = 100 * time.Millisecond
	}
	for i, c := range w.clients {
		w.repeat(c, kind{name: fmt.Sprint("own-", i), mode: mutex}, beat, 4*beat)
		w.repeat(c, kind{name: "busy", mode: mutex}, beat, 4*beat)
		for _, k := range s.kinds() {
			if k.mode == fair || k.mode == reader || k.mode == permit {
				if i%2 == 1 {
					k = k.rival()
				}
				w.repeat(c, k, 4*beat, 40*beat)
			}
		}
	}
	kinds, jobs := s.kinds(), []routine{w.shortJob, w.awaitedShortJob, w.longJob, w.awaitedLongJob, w.triedLongJob}
	w.running.Go(func() {
		// Jobs last until the end, so they come more slowly in a long operation.
		for i, start := 0, time.Now(); w.rest(8 * beat * (1 + 2*(time.Since(start)/defaultTTL))); i++ {
			k, run := kinds[i%len(kinds)].other(fmt.Sprint(i)), jobs[i%len(jobs)]
			c := rand.Perm(len(w.clients))
			w.running.Go(func() {
				if t := w.ledger.lock(w.calls, w.clients[c[0]], k); t != nil {
					run(t, w.clients[c[1]])
				}
			})
		}
	})
	return w
}

// finish lets the work go on for a moment, and then waits for all jobs.
func (w *workload) finish() {
	time.Sleep(time.Second)
	w.deactivate()
	defer time.AfterFunc(defaultTTL/3+3*recoveryLimit, w.hangUp).Stop()
	w.running.Wait()
}

func (w *workload) abort() {
	w.hangUp()
	w.running.Wait()
}

// rest sleeps for about d, and reports whether the work goes on.
func (w *workload) rest(d time.Duration) bool {
	backoff.Sleep(w.active, d/2+rand.N(d))
	return w.active.Err() == nil
}

func (w *workload) repeat(c *holdfast.Client, k kind, work, rest time.Duration) {
	w.running.Go(func() {
		for last := false; !last; {
			last = !w.rest(rest)
			w.turn(c, k, work)
		}
	})
}

func (w *workload) turn(c *holdfast.Client, k kind, work time.Duration) {
	if t := w.ledger.lock(w.calls, c, k); t != nil {
		time.Sleep(work)
		t.unlock()
	}
}

// A routine is the rest of a job that has acquired a new name.
type routine func(t *tenure, neighbor *holdfast.Client)

func (w *workload) shortJob(t *tenure, neighbor *holdfast.Client) {
	time.Sleep(time.Second)
	w.try(t, neighbor)
	t.unlock()
	w.revisit(t, neighbor)
}

func (w *workload) awaitedShortJob(t *tenure, neighbor *holdfast.Client) {
	w.running.Go(func() {
		w.turn(neighbor, t.rival(), 0)
		w.revisit(t, neighbor)
	})
	time.Sleep(2 * time.Second)
	t.unlock()
}

// longJob lasts until it has been renewed after the operation.
func (w *workload) longJob(t *tenure, _ *holdfast.Client) {
	<-w.active.Done()
	for old := t.lease.Deadline(); !t.lease.Deadline().After(old.Add(time.Second)) && t.lease.Check() == nil; {
		time.Sleep(100 * time.Millisecond)
	}
	t.unlock()
}

func (w *workload) awaitedLongJob(t *tenure, neighbor *holdfast.Client) {
	w.running.Go(func() { w.turn(neighbor, t.rival(), 0) })
	w.longJob(t, neighbor)
}

func (w *workload) triedLongJob(t *tenure, neighbor *holdfast.Client) {
	w.running.Go(func() {
		for w.rest(3 * time.Second) {
			w.try(t, neighbor)
		}
	})
	w.longJob(t, neighbor)
}

func (w *workload) try(t *tenure, neighbor *holdfast.Client) {
	if second := w.ledger.try(w.calls, neighbor, t.rival()); second != nil {
		second.unlock()
	}
}

// revisit acquires a released lock often enough to find it stranded before its TTL hides that.
func (w *workload) revisit(t *tenure, c *holdfast.Client) {
	for w.rest(defaultTTL / 4) {
		w.turn(c, t.rival(), 0)
	}
	time.Sleep(rand.N(recoveryLimit)) // All jobs at once would queue up in their clients.
	w.turn(c, t.rival(), 0)
}
