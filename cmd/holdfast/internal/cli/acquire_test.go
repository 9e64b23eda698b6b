package cli

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

var errBusy = fmt.Errorf("%w: %w", driver.ErrUnavailable, sqlitestore.ErrBusy)

// A busyStore times out requests for the lock "k" until one time, and releases until another.
type busyStore struct {
	*drivertest.Faulty
	tries, releases time.Time
}

func (s busyStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	if r.Name == "k" && time.Now().Before(s.tries) {
		<-ctx.Done()
		return driver.Grant{}, errBusy
	}
	return s.Faulty.Try(ctx, r)
}

func (s busyStore) Release(ctx context.Context, h driver.Hold) (driver.Released, error) {
	if time.Now().Before(s.releases) {
		return driver.Released{}, errBusy
	}
	return s.Faulty.Release(ctx, h)
}

func newBusyRunner(t *testing.T, tries, releases time.Duration) (*runner, *strings.Builder) {
	s := busyStore{drivertest.NewFaulty(memstore.NewServer().Store()), time.Now().Add(tries), time.Now().Add(releases)}
	in, stderr := newTestInspector(t, s)
	r := &runner{out: in.out, store: in.store, name: "k", argv: []string{"true"}}
	r.flags.noWait = true
	return r, stderr
}

func TestNoWaitRetriesABusyDatabase(t *testing.T) {
	for name, set := range map[string]func(*runFlags){
		"mutex":  func(*runFlags) {},
		"shared": func(f *runFlags) { f.shared = true },
		"permit": func(f *runFlags) { f.limit, f.permits = 2, 1 },
		"every":  func(f *runFlags) { f.every = time.Hour },
		"also":   func(f *runFlags) { f.also = []string{"a"} }, // it is acquired first, and given back late
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, stderr := newBusyRunner(t, 20*time.Second, 25*time.Second)
				set(&r.flags)
				r.prepare()
				g, err := r.acquire(t.Context())
				if err != nil {
					t.Errorf("acquire = %v; stderr:\n%s", err, stderr)
				}
				unlockAll(g.leases)
			})
		})
	}
}

func TestBusyDatabaseIsRetriedForAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newBusyRunner(t, time.Hour, 0)
		r.prepare()
		_, err := r.acquire(t.Context())
		if took := time.Since(r.start); !errors.Is(err, holdfast.ErrUnavailable) || took < time.Minute || took > 70*time.Second {
			t.Errorf("acquire = %v after %v, want ErrUnavailable after a minute", err, took)
		}
	})
}

func TestWaitingRunOutlastsABusyDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newBusyRunner(t, 5*time.Minute, 0)
		r.flags.noWait = false
		r.prepare()
		g, err := r.acquire(t.Context())
		if err != nil {
			t.Errorf("acquire = %v", err)
		}
		unlockAll(g.leases)
	})
}

func TestRunWaitsToReleaseOnABusyDatabase(t *testing.T) {
	for busy, wantWarning := range map[time.Duration]bool{15 * time.Second: false, time.Hour: true} {
		synctest.Test(t, func(t *testing.T) {
			r, stderr := newBusyRunner(t, 0, busy)
			r.prepare()
			g, err := r.acquire(t.Context())
			if err != nil {
				t.Fatal(err)
			}
			_ = r.finish(g.leases, 0, false)
			if warned := strings.Contains(stderr.String(), "may stay held"); warned != wantWarning {
				t.Errorf("busy for %v: stderr = %q", busy, stderr)
			}
		})
	}
}
