package drivertest

import (
	"context"
	"fmt"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// An outcome records how a case ends, without passing that on to the test.
type outcome struct {
	testing.TB
	failure string
	skipped bool
}

func (o *outcome) Errorf(format string, args ...any) { o.failure += fmt.Sprintf(format, args...) }

func (o *outcome) Fatalf(format string, args ...any) {
	o.Errorf(format, args...)
	runtime.Goexit()
}

func (o *outcome) Skipf(string, ...any) {
	o.skipped = true
	runtime.Goexit()
}

// briefTickets is a store whose tickets last only three seconds, as some on Redis do.
type briefTickets struct{ *Faulty }

func (s briefTickets) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.Queue {
		brief := r
		brief.TTL = min(r.TTL, 3*time.Second)
		if g, err := s.Faulty.Try(ctx, brief); err != nil {
			return g, err
		}
		r.Handoff = false // The second request gets the whole TTL.
	}
	return s.Faulty.Try(ctx, r)
}

// runWithFaults runs a case with the limits for real time, but on a virtual clock. plan
// chooses the fault of each call, counted from 1 over all clients.
func runWithFaults(t *testing.T, id string, clockError time.Duration, plan func(n int64) Fault) (o outcome) {
	group, name, _ := strings.Cut(id, "/")
	p := promises[slices.IndexFunc(promises, func(p promise) bool { return p.name == group })]
	r := p.rules[slices.IndexFunc(p.rules, func(r rule) bool { return r.name == name })]
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Int64
		server := memstore.NewServer()
		open := func() driver.Store {
			f := NewFaulty(server.Store())
			f.Plan(func(Call) Fault { return plan(calls.Add(1)) })
			return briefTickets{f}
		}
		o.TB = t
		done := make(chan struct{})
		go func() {
			defer close(done)
			r.check(newEnv(&o, Harness{ClockError: clockError, Place: func(testing.TB) func() driver.Store { return open }}, p, r))
		}()
		<-done
	})
	return o
}

// shortTTLCases need replies before a short TTL ends.
var shortTTLCases = []string{
	"breaking/ttl", "downgrading/expiry", "expiry/validity", "expiry/renewed", "permits/longest", "queueing/kept",
	"retries/too-late-after-release", "sharing/renewal", "transfers/expiry", "waiting/expiry", "waiting/rest",
}

// ticketCases leave tickets that nothing refreshes.
var ticketCases = []string{
	"downgrading/queue", "handoff/cancel", "handoff/duplicates", "permit_queue/no-passing", "permit_queue/order",
	"permit_queue/ticket-leaves", "permit_queue/tickets", "permits/inspection", "queueing/break", "queueing/fair-try",
	"queueing/order", "queueing/rest", "sharing/inspection", "sharing/order", "sharing/writer-leaves",
	"sharing/writer-waits", "tickets/order",
}

func TestStallFailsNoCorrectStore(t *testing.T) {
	const stall = 5 * time.Second
	for _, id := range slices.Concat(shortTTLCases, ticketCases) {
		for first := range int64(20) { // 0 is a run without a stall
			var end atomic.Pointer[time.Time]
			o := runWithFaults(t, id, 0, func(n int64) Fault {
				if n == first {
					end.Store(new(time.Now().Add(stall)))
				}
				if end := end.Load(); end != nil {
					return Fault{Before: max(0, time.Until(*end))}
				}
				return Fault{}
			})
			if o.failure != "" || o.skipped && first == 0 {
				t.Errorf("%s with a stall at call %d: skipped %v, failure %q", id, first, o.skipped, o.failure)
			}
		}
	}
}

func TestLossBeforeExpiryFailsDespiteAStall(t *testing.T) {
	o := runWithFaults(t, "expiry/renewed", 0, func(n int64) Fault {
		if n == 1 {
			return Fault{After: 2900 * time.Millisecond}
		}
		return Fault{LoseRequest: true, Err: driver.ErrGone}
	})
	if !strings.Contains(o.failure, "Renew of a live hold failed") {
		t.Errorf("skipped %v, failure %q; want a failed renewal", o.skipped, o.failure)
	}
}

func TestStallHidesNoMissingWakeUp(t *testing.T) {
	o := runWithFaults(t, "handoff/cancel", 0, func(n int64) Fault {
		if n == 5 { // the first Wait
			return Fault{Before: time.Hour}
		}
		return Fault{}
	})
	if !strings.Contains(o.failure, "Wait did not return") {
		t.Errorf("skipped %v, failure %q; want a Wait that did not return", o.skipped, o.failure)
	}
}

func TestCoarseClockHidesNoPromptFailure(t *testing.T) {
	for _, id := range shortTTLCases {
		o := runWithFaults(t, id, 2*time.Second, func(int64) Fault { return Fault{LoseRequest: true, Err: driver.ErrRefused} })
		if o.failure == "" {
			t.Errorf("%s did not fail on a store that refuses everything", id)
		}
	}
}
