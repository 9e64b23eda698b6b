//go:build linux || darwin || freebsd

package compat

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// checkStore checks that c sees what the release saw, is excluded by its holds and tickets,
// can use its handles and records, can revoke its holds, and continues every token counter.
func checkStore(t *testing.T, c *holdfast.Client, kind storeKind, s store, f fixture) {
	checkDeadlock(t, c, f.Deadlock)
	for name, queue := range f.Queues {
		checkQueue(t, c, name, queue, f.holdsOf(name))
	}

	holders := checkListing(t, c, f)
	checkRecords(t, c, f)
	if f.version.has(v060) && kind.has(records) {
		checkGroups(t, c, f)
	}
	if f.version.has(v0100) && kind.has(records) {
		checkRequests(t, c, f.Requests)
	}
	if f.version.has(v050) && kind.has(records) {
		checkStates(t, c, f.States)
	}
	if f.version.has(v030) && kind.has(records) {
		if exists, err := c.Latch(openedName, nil).Exists(t.Context()); !exists || err != nil {
			t.Errorf("Exists(%q) = %v, %v; want true", openedName, exists, err)
		}
	}
	for name, job := range f.Jobs {
		checkJob(t, c, name, job)
	}
	for name, token := range f.Tokens {
		if token < s.base {
			t.Fatalf("stored token %d of %q is below %d, so it proves nothing", token, name, s.base)
		}
		if holds := f.holdsOf(name); len(holds) > 0 {
			checkExclusion(t, c, kind, holds, token)
		}
	}
	for name, h := range f.Handles {
		checkHandle(t, c, name, h, f.Tokens[name])
	}
	for _, h := range holders {
		if !h.Detached && f.Tokens[h.Name] != 0 {
			must(t, c.Revoke(t.Context(), h, &holdfast.RevokeOptions{Now: true}))
		}
	}
	// purgedName comes last because granting it makes SQLite purge other old counters.
	for _, name := range slices.Sorted(maps.Keys(f.Tokens)) {
		if holds := f.holdsOf(name); len(holds) > 0 && holds[0].Kind == "permit" {
			lease, err := c.Semaphore(name, holds[0].Limit, nil).TryAcquire(t.Context(), holds[0].Limit)
			checkLease(t, lease, err, f.Tokens[name])
		} else if name != purgedName {
			checkGrant(t, c, name, f.Tokens[name])
		}
	}
	checkGrant(t, c, purgedName, f.Tokens[purgedName])
	for name, job := range f.Jobs {
		if job.Schedule != "" {
			checkTickInUse(t, c, name, job)
		}
	}
	for _, r := range f.Records {
		checkRecordInUse(t, c, r)
	}
}

func (f fixture) holdsOf(name string) []listedLock {
	return slices.DeleteFunc(slices.Clone(f.Locks), func(l listedLock) bool { return l.Name != name })
}

func checkSame[T comparable](t *testing.T, what string, got, want []T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%s:\n got %+v\nwant %+v", what, got, want)
	}
}

func checkDeadlock(t *testing.T, c *holdfast.Client, want []listedMember) {
	cycles, err := c.Deadlocks(t.Context())
	must(t, err)
	var got []listedMember
	for _, cycle := range cycles {
		for _, m := range cycle.Members {
			holder := listedHolder{Host: m.Host, Program: m.Program, Label: m.Label, Owner: m.Owner, PID: m.PID}
			got = append(got, listedMember{holder, m.Holds, m.Kind, m.WaitsFor, m.NestedPID})
		}
	}
	// The command starts a cycle at the lock that it shows.
	first := max(0, slices.IndexFunc(got, func(m listedMember) bool { return slices.Index(want, m) == 0 }))
	checkSame(t, "Deadlocks", slices.Concat(got[first:], got[:first]), want)
}

// checkQueue checks that the tickets are listed, and hold back a call that the holds admit.
func checkQueue(t *testing.T, c *holdfast.Client, name string, want []listedWaiter, holds []listedLock) {
	waiters, err := c.Waiters(t.Context(), name)
	must(t, err)
	var got []listedWaiter
	for _, w := range waiters {
		got = append(got, listedWaiter{w.Kind, listedHolder{Host: w.Host, Program: w.Program, Label: w.Label, Owner: w.Owner, PID: w.PID}, w.Permits})
	}
	checkSame(t, "Waiters of "+name, got, want)
	switch holds[0].Kind {
	case "read":
		_, err = c.RWMutex(name, nil).TryRLock(t.Context())
	case "permit":
		_, err = c.Semaphore(name, holds[0].Limit, nil).TryAcquire(t.Context(), 1)
	default:
		_, err = c.Mutex(name, nil).TryLock(t.Context())
	}
	testutil.WantIs(t, "overtaking the queue of "+name, err, holdfast.ErrHeld)
}

func checkListing(t *testing.T, c *holdfast.Client, f fixture) []holdfast.Holder {
	holders, err := c.Holders(t.Context())
	must(t, err)
	var got []listedLock
	for _, h := range holders {
		state := "held"
		if h.Resting {
			state = "resting"
		} else if h.Revoked {
			state = "revoked"
		}
		holder := listedHolder{h.Host, h.Program, h.Label, h.Owner, h.PID, h.Detached}
		got = append(got, listedLock{h.Name, h.Key, h.Kind, state, h.Fingerprint, h.Token, holder, h.Permits, h.Limit})
		if !h.Session && time.Until(h.Until).Round(longTTL) != longTTL {
			t.Errorf("%q expires at %v, want in about %v", h.Name, h.Until, longTTL)
		}
	}
	checkSame(t, "Holders", got, f.Locks)
	return holders
}

func checkRecords(t *testing.T, c *holdfast.Client, f fixture) {
	found, err := admin.Of(c).Records(t.Context())
	must(t, err)
	var got []listedRecord
	var withState []string
	for _, r := range found {
		if r.State != nil {
			withState = append(withState, r.Name)
			continue
		}
		run := r.LastRun
		listed := listedRun{string(run.Outcome), run.Details, run.Host, run.Token, run.PID, run.Period.Seconds()}
		got = append(got, listedRecord{r.Name, r.Leader, listed, r.Count})
	}
	checkSame(t, "Records", got, f.Records)
	checkSame(t, "Records with a state", withState, slices.Sorted(maps.Keys(f.States)))
}

// checkExclusion checks that the holds of one name admit exactly the calls that they should.
func checkExclusion(t *testing.T, c *holdfast.Client, kind storeKind, holds []listedLock, token int64) {
	ctx, first := t.Context(), holds[0]
	if first.Kind == "permit" {
		free := first.Limit
		for _, h := range holds {
			free -= h.Permits
		}
		_, err := c.Semaphore(first.Name, first.Limit+1, nil).TryAcquire(ctx, 1)
		testutil.WantIs(t, "another limit for "+first.Name, err, holdfast.ErrKind)
		_, err = c.Semaphore(first.Name, first.Limit, nil).TryAcquire(ctx, free+1)
		testutil.WantIs(t, "too many permits of "+first.Name, err, holdfast.ErrHeld)
		lease, err := c.Semaphore(first.Name, first.Limit, nil).TryAcquire(ctx, free)
		checkLease(t, lease, err, token)
		return
	}
	_, err := c.Mutex(first.Name, nil).TryLock(ctx)
	testutil.WantIs(t, "locking "+first.Name, err, holdfast.ErrHeld)
	if !kind.has(readWrite) {
		return
	}
	_, err = c.RWMutex(first.Name, nil).TryLock(ctx)
	testutil.WantIs(t, "writing "+first.Name, err, holdfast.ErrHeld)
	if lease, err := c.RWMutex(first.Name, nil).TryRLock(ctx); first.Kind == "read" {
		checkLease(t, lease, err, token)
	} else {
		testutil.WantIs(t, "reading "+first.Name, err, holdfast.ErrHeld)
	}
}

// checkHandle leaves the lock free.
func checkHandle(t *testing.T, c *holdfast.Client, name string, h holdfast.Handle, token int64) {
	if h.Name() != name || h.Token() != token {
		t.Errorf("handle %s is for %q and token %d, want %q and %d", h, h.Name(), h.Token(), name, token)
	}
	until, err := c.Renew(t.Context(), h, 0)
	must(t, err)
	if time.Until(until).Round(longTTL) != longTTL {
		t.Errorf("%q is renewed until %v, want for the handle's TTL of %v", name, until, longTTL)
	}
	if name == adoptedName {
		lease, err := c.Adopt(t.Context(), h, nil)
		must(t, err)
		if lease.Token() != token {
			t.Errorf("the adopted lease has token %d, want %d", lease.Token(), token)
		}
		must(t, lease.Unlock())
	} else {
		must(t, c.Release(t.Context(), h))
	}
	_, err = c.Renew(t.Context(), h, 0)
	testutil.WantIs(t, "renewing the used handle of "+name, err, holdfast.ErrLost)
}

// checkRecordInUse checks that a record takes effect and can be replaced. Its lock must be free.
func checkRecordInUse(t *testing.T, c *holdfast.Client, r listedRecord) {
	ctx := t.Context()
	switch {
	case r.Count > 0:
		for want := r.Count - 1; want >= 0; want-- {
			if left, err := c.Latch(r.Name, nil).CountDown(ctx); left != want || err != nil {
				t.Fatalf("CountDown(%q) = %d, %v; want %d", r.Name, left, err, want)
			}
		}
	case r.Leader.Token != 0:
		election := c.Election(r.Name, &holdfast.ElectionOptions{Wait: testutil.Timeout})
		lease, err := election.Campaign(ctx, "successor")
		must(t, err)
		if leader, err := election.Leader(ctx); leader.Value != "successor" || err != nil {
			t.Errorf("Leader(%q) = %+v, %v; want the successor", r.Name, leader, err)
		}
		checkLease(t, lease, nil, r.Leader.Token)
	default:
		once := c.Once(r.Name, time.Duration(r.LastRun.Period)*time.Second, nil)
		for _, want := range []bool{false, true} {
			if ran, err := once.Do(ctx, func(context.Context, *holdfast.Lease) error { return nil }); ran != want || err != nil {
				t.Fatalf("Do(%q) = %v, %v; want %v", r.Name, ran, err, want)
			}
			must(t, once.Reset(ctx))
		}
	}
}

func checkGrant(t *testing.T, c *holdfast.Client, name string, stored int64) {
	t.Helper()
	lease, err := c.Mutex(name, &holdfast.MutexOptions{Wait: testutil.Timeout}).Lock(t.Context())
	checkLease(t, lease, err, stored)
}

// checkLease checks the token of a new lease, and releases it.
func checkLease(t *testing.T, lease *holdfast.Lease, err error, stored int64) {
	t.Helper()
	must(t, err)
	if lease.Token() <= stored {
		t.Errorf("token of %q = %d, want more than %d", lease.Name(), lease.Token(), stored)
	}
	must(t, lease.Unlock())
}
