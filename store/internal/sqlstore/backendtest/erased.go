package backendtest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// ErasedTables checks the holders and waiters of each kind when reset removes their rows. Open
// returns a new client of the tables.
func ErasedTables(t *testing.T, open func() driver.Store, reset func()) {
	holder, waiter := open(), open()
	var told sync.Map // The holder's watch may find a loss first, and its stand-in then hides the cause.
	holder.Attach(driver.ClientInfo{}, func(e driver.Event) { told.Store(e.Name, e.Err) })
	ctx, cancel := context.WithTimeout(t.Context(), testutil.Timeout)
	defer cancel()
	var holds []driver.Hold
	var waits []driver.Request
	var awaits []func()
	wait := func(r driver.Request) {
		_, err := waiter.Try(ctx, r)
		b, ok := errors.AsType[*driver.Busy](err)
		if !ok {
			t.Fatalf("Try(%q) = %v, want Busy", r.Name, err)
		}
		waits = append(waits, r)
		woken, wake := context.WithCancel(ctx)
		stop := waiter.(driver.Watcher).Watch(r, b, wake)
		awaits = append(awaits, func() { <-woken.Done(); stop() })
	}
	for _, kind := range []driver.Kind{driver.Mutex, driver.Read, driver.Write} {
		holds = append(holds, Acquire(t, holder, kind, fmt.Sprint(kind), time.Hour))
		wait(Request(driver.Mutex, fmt.Sprint(kind), time.Second))
	}
	holds = append(holds, Take(t, holder, "permit", 1, 1), Acquire(t, holder, driver.Mutex, "queue", time.Hour))
	wait(PermitRequest("permit", 1, 1))
	wait(PermitRequest("permit", 1, 1))
	_ = TryFair(t, holder, "queue") // The waiter is second.
	wait(FairRequest("queue"))
	// A table has no identity before the first poll, which a waiter's request makes.
	for _, r := range waits {
		_, _ = waiter.Try(ctx, Request(driver.Mutex, r.Name, time.Second))
	}

	reset()
	for _, await := range awaits {
		await()
	}
	slices.Reverse(waits) // A waiter further back must find out by itself.
	for _, r := range waits {
		_, err := waiter.Try(ctx, r)
		b, ok := errors.AsType[*driver.Busy](err)
		// A shared stand-in must not hide the loss, because other holders may lack theirs.
		if ok && !b.Erased && r.Name != "read" && r.Name != "permit" && b.Left > time.Hour-testutil.Timeout {
			continue // The only holder has placed its stand-in.
		}
		if !ok || !b.Erased || b.Left < time.Hour {
			t.Errorf("after the reset, Try(%q) = %v, want Busy for the holder's TTL", r.Name, err)
		}
	}
	wantCause := func(h driver.Hold, err error) {
		if !testutil.Poll(func() bool {
			earlier, _ := told.Load(h.Name)
			return strings.Contains(fmt.Sprint(err, earlier), "tables were dropped")
		}) {
			t.Errorf("the holder of %q is told %v", h.Name, err)
		}
	}
	holder.Renew(ctx, holds, func(i int, _ driver.Validity, err error) {
		if wantCause(holds[i], err); !errors.Is(err, driver.ErrGone) {
			t.Errorf("Renew(%q) = %v, want ErrGone", holds[i].Name, err)
		}
	})
	for _, h := range holds {
		r, err := holder.Release(ctx, h)
		check(t, err)
		wantCause(h, r.Cause)
	}
}

// Pins checks that the cleanup leaves a pinned row. Age makes all rows with a token long idle.
func Pins(t *testing.T, b sqlstore.Backend, age func()) {
	ctx, names := t.Context(), []string{"expired", "none", "pinned é"}
	check(t, b.BeginLife(ctx, false))
	for _, name := range names {
		op := &sqlstore.Op{Name: name, Owner: "o", TTL: time.Hour, NotAfter: time.Now().Add(time.Hour)}
		check(t, b.Acquire(ctx, "", []*sqlstore.Op{op}))
	}
	pin := sqlstore.PinName(names[2])
	check(t, b.Pin(ctx, []*sqlstore.Op{{Name: sqlstore.PinName(names[0])}}))
	for _, ttl := range []time.Duration{0, 2 * time.Hour, 0} {
		check(t, b.Pin(ctx, []*sqlstore.Op{{Name: pin, TTL: ttl}}))
	}
	age()
	_, err := b.Sweep(ctx, "\x01")
	check(t, err)
	if rows, err := b.Poll(ctx, names); len(rows) != 1 || rows[0].Name != names[2] {
		t.Errorf("the cleanup left %+v, %v", rows, err)
	}
	if rows, err := b.Poll(ctx, []string{pin}); len(rows) != 1 || rows[0].Left < time.Hour {
		t.Errorf("the pin is %+v, %v", rows, err)
	}
	if rows, err := b.Inspect(ctx, ""); len(rows) != 0 || err != nil {
		t.Errorf("Inspect = %+v, %v", rows, err)
	}
}
