package promises

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A role is one call that a client repeats.
type role struct {
	kind
	try        bool
	distinct   bool          // each call has a new name
	work, rest time.Duration // with the lock, and on average without it
}

// roles returns the roles of each client.
func (r *recovery) roles() (clients [5][]role) {
	const ms = time.Millisecond
	rest, turn, sharedRest := 700*ms, 100*ms, 200*ms
	if r.trial.Store.Has(stores.Conditional) { // Writes are costly.
		rest, turn, sharedRest = 1200*ms, 200*ms, 1200*ms
	}
	// A real call has a little less than its Wait left, and so must one in virtual time.
	lock, wait, try := role{}, role{wait: time.Second - 1}, role{try: true}
	as := func(m mode, ro role) role { ro.mode = m; return ro }
	next := 0
	add := func(name string, work, rest time.Duration, roles ...role) {
		for _, ro := range roles {
			ro.name, ro.distinct, ro.work, ro.rest = name, name == "distinct", work, rest
			clients[next] = append(clients[next], ro)
			next = (next + 1) % len(clients)
		}
	}
	// This name is often free, so that TryLock and waiters that race succeed too.
	add("common", 10*ms, rest/2, lock, wait, try)
	add("distinct", 0, rest, lock, wait, try)
	// This one is never free, so a call succeeds only through the queue.
	if !r.noQueue {
		m := mutex
		if p := r.trial.Profile(r); !p.Queue && !p.LooseQueue { // Other mutexes are not served in order.
			m = fair
		}
		add("busy", turn, 20*ms, as(m, lock), as(m, lock), as(m, wait))
	}
	if !r.mutexOnly {
		add("distinct", 0, rest, as(writer, lock), as(permit, lock))
		add("read-write", 150*ms, sharedRest, as(reader, lock), as(writer, lock), as(writer, wait))
		add("semaphore", 150*ms, sharedRest, as(permit, lock), as(permit, wait), as(allPermits, lock))
	}
	return clients
}

// addCallers adds clients that have the TTL, on names of their own.
func (r *recovery) addCallers(ttl time.Duration) {
	for i, roles := range r.roles() {
		r.callers = append(r.callers, r.newClient(fmt.Sprint("client ", i), ttl, roles...)...)
	}
	r.idle = append(r.idle, r.newClient("the idle client", ttl, role{name: "idle", try: true, distinct: true})...)
}

func (r *recovery) newClient(label string, ttl time.Duration, roles ...role) []*caller {
	var callers []*caller
	for _, ro := range roles {
		ro.ttl = ttl
		ro.kind = ro.other(cmp.Or(ttl, defaultTTL).String())
		callers = append(callers, &caller{role: ro, label: label})
	}
	observe := func(_ context.Context, e holdfast.Event) {
		for _, c := range callers {
			if e.Kind == holdfast.StayingOut && e.Name == c.name {
				c.mu.Lock()
				c.outSince, c.outUntil = cmp.Or(c.outSince, time.Now()), e.Until
				c.mu.Unlock()
			}
		}
	}
	client := r.trial.Client(r, &holdfast.Options{Observer: observe})
	for _, c := range callers {
		c.client = client
	}
	return callers
}

// A caller is a goroutine with a role. Each is judged alone, because a total would hide one that is shut out.
type caller struct {
	role
	label     string
	client    *holdfast.Client
	exemption exemption // the latest one
	back      time.Time // when it recovered
	steady    bool      // back is final

	mu                 sync.Mutex // guards the fields below
	results            []result
	outSince, outUntil time.Time // from its client's StayingOut events
}

// A result is the outcome of a call and its Unlock.
type result struct {
	granted, ended time.Time
	err            error
}

func (c *caller) String() string {
	call := "Lock"
	if c.try {
		call = "TryLock"
	} else if c.wait > 0 {
		call = "Wait"
	}
	return fmt.Sprintf("%s (%s on %s)", c.label, call, c.name)
}

// warmUp makes a call that is not recorded, so that connections and tables exist before the count begins.
func (c *caller) warmUp(ctx context.Context) error {
	k := c.kind
	k.wait = 0
	return k.hold(ctx, c.client, 0)
}

func (c *caller) run(ctx context.Context) {
	for rest := c.rest; ctx.Err() == nil; {
		backoff.Sleep(ctx, rest/2+rand.N(rest))
		if rest = c.rest; !c.call(ctx) {
			rest = min(rest, 200*time.Millisecond) // A long rest would count as time to recover.
		}
	}
}

func (c *caller) call(ctx context.Context) (ok bool) {
	k := c.kind
	if c.distinct {
		k = k.other(fmt.Sprint(rand.Uint64()))
	}
	lock, try := k.calls(c.client)
	if c.try {
		lock = try
	}
	var granted time.Time
	l, err := lock(ctx)
	if err == nil {
		granted = time.Now()
		time.Sleep(c.work)
		err = l.Unlock()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.results = append(c.results, result{granted, time.Now(), err})
	return err == nil
}

func (c *caller) history() []result {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.results
}

// recovered returns the time of the success since which the caller has kept its pace, or else the
// present time. To keep its pace, it may fail only because a rival has the lock, and each window
// needs a third of the successes that it had before the fault.
func (c *caller) recovered(began, healthy time.Time) time.Time {
	var before int
	var after []time.Time
	for _, call := range c.history() {
		switch {
		case call.err == nil && call.granted.Before(began):
			before++
		case call.err == nil && !call.granted.Before(healthy):
			after = append(after, call.granted)
		case call.err != nil && (c.distinct || !errors.Is(call.err, holdfast.ErrHeld)):
			after = nil
		}
	}
	needed := max(1, before/3)
	after = append(after, time.Now())
	for i, at := range slices.Backward(after) {
		if after[min(i+needed, len(after)-1)].Sub(at) > window {
			return after[i+1]
		}
	}
	return after[0]
}

func (c *caller) describe(began, healthy time.Time) string {
	before, after := 0, make([]int, time.Since(healthy)/time.Second)
	var last error
	for _, call := range c.history() {
		switch second := int(call.granted.Sub(healthy) / time.Second); {
		case call.err != nil:
			last = fmt.Errorf("after %v: %w", call.ended.Sub(healthy).Round(time.Millisecond), call.err)
		case call.granted.Before(began):
			before++
		case !call.granted.Before(healthy) && second < len(after):
			after[second]++
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return fmt.Sprintf("successes a second: %.1f, then %v; stayed out: %t; last error: %v",
		float64(before)/window.Seconds(), after, !c.outSince.IsZero(), last)
}
