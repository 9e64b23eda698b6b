package memstore

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

func mustTry(t *testing.T, s driver.Store, name string) driver.Hold {
	t.Helper()
	g, err := s.Try(t.Context(), driver.Request{Name: name, Kind: driver.Mutex, Owner: name, TTL: time.Hour})
	if err != nil {
		t.Fatalf("Try(%q): %v", name, err)
	}
	return g.Hold
}

func release(t *testing.T, s driver.Store, h driver.Hold) driver.Released {
	t.Helper()
	rel, err := s.Release(t.Context(), h)
	if err != nil {
		t.Fatalf("Release(%q): %v", h.Name, err)
	}
	return rel
}

// Memory use does not grow with the number of names ever locked.
func TestIdleNamesArePurged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := NewServer()
		s := server.Store()
		kept := mustTry(t, s, "kept")
		peak := 0
		for i := range 10_000 {
			release(t, s, mustTry(t, s, fmt.Sprint("n", i)))
			peak = max(peak, len(server.locks))
			if i%10 == 0 {
				<-time.After(10 * time.Second) // 60 names in a minute
			}
			if i%100 == 0 {
				s.Renew(t.Context(), []driver.Hold{kept}, func(_ int, _ driver.Validity, err error) {
					if err != nil {
						t.Fatalf("a live hold was purged: %v", err)
					}
				})
			}
		}
		if limit := 2*61 + minSweep; peak > limit {
			t.Errorf("up to %d names were stored, want at most %d", peak, limit)
		}
	})
}

func TestTokensIncreaseAfterPurge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := NewServer()
		s := server.Store()
		var last int64
		for range 5 {
			h := mustTry(t, s, "n")
			last = h.Token
			release(t, s, h)
		}
		if rel := release(t, s, driver.Hold{Name: "n", Owner: "x"}); rel.Token != last {
			t.Errorf("Released.Token = %d before the purge, want %d", rel.Token, last)
		}
		<-time.After(idleRetention)
		for i := range minSweep {
			mustTry(t, s, fmt.Sprint("other", i))
		}
		if rel := release(t, s, driver.Hold{Name: "n", Owner: "x"}); rel.Token != 0 {
			t.Errorf("Released.Token = %d after the purge, want 0", rel.Token)
		}
		if h := mustTry(t, s, "n"); h.Token <= last {
			t.Errorf("token %d after %d", h.Token, last)
		}
	})
}

// mustBeBusy checks that a Try of "n" by another owner returns Busy.
func mustBeBusy(t *testing.T, s driver.Store) (driver.Request, *driver.Busy) {
	t.Helper()
	r := driver.Request{Name: "n", Kind: driver.Mutex, Owner: "w", TTL: time.Hour}
	_, err := s.Try(t.Context(), r)
	var b *driver.Busy
	if !errors.As(err, &b) {
		t.Fatalf("Try: %v", err)
	}
	return r, b
}

// Wait returns immediately if the lock was released, purged and acquired again since
// the Try.
func TestWaitDetectsChangeAfterPurge(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewServer().Store()
		h := mustTry(t, s, "n")
		r, b := mustBeBusy(t, s)
		release(t, s, h)
		<-time.After(idleRetention)
		for i := range minSweep {
			mustTry(t, s, fmt.Sprint("other", i))
		}
		mustTry(t, s, "n")
		start := time.Now()
		if err := s.Wait(t.Context(), r, b); err != nil || time.Since(start) > 0 {
			t.Errorf("Wait: %v after %v, want nil at once", err, time.Since(start))
		}
	})
}

func TestWaitLeavesNoState(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := NewServer()
		s, other := server.Store(), server.Store()
		h := mustTry(t, s, "n")
		r, b := mustBeBusy(t, other)
		ctx, cancel := context.WithCancel(t.Context())
		for range 3 {
			go func() { _ = other.Wait(ctx, r, b) }()
			go func() { _ = other.Wait(t.Context(), r, b) }()
		}
		synctest.Wait()
		cancel()
		synctest.Wait()
		if rel := release(t, s, h); rel.Waiters != 1 {
			t.Errorf("Waiters = %d, want 1 for one client with three Wait calls", rel.Waiters)
		}
		synctest.Wait()
		mustTry(t, s, "n")
		r, b = mustBeBusy(t, other)
		ctx, cancel = context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		_ = other.Wait(ctx, r, b)
		if l := server.locks["n"]; len(l.waiting) != 0 || len(l.watchers) != 0 || len(other.(*store).watchers) != 0 {
			t.Errorf("left behind: %+v", l)
		}
	})
}
