package locker

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
	"github.com/holdfast-go/holdfast/driver"
)

// newTestLocker returns a Locker for "holdfast run k -- job" on s, and its standard error.
func newTestLocker(t *testing.T, s driver.Store) (*Locker, *strings.Builder) {
	out, stderr := clitest.NewPrinter()
	r := New(out)
	r.Store, r.Name, r.Command = clitest.Open(t, s), "k", "job"
	return r, stderr
}

func newBusyLocker(t *testing.T, tries, releases time.Duration) (*Locker, *strings.Builder) {
	r, stderr := newTestLocker(t, clitest.NewBusyStore(tries, releases))
	r.NoWait = true
	return r, stderr
}

func TestNoWaitRetriesABusyDatabase(t *testing.T) {
	for name, set := range map[string]func(*Flags){
		"mutex":  func(*Flags) {},
		"shared": func(f *Flags) { f.Shared = true },
		"permit": func(f *Flags) { f.Limit, f.Permits = 2, 1 },
		"every":  func(f *Flags) { f.Every = time.Hour },
		"also":   func(f *Flags) { f.Also = []string{"a"} }, // it is acquired first, and given back late
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				r, stderr := newBusyLocker(t, 20*time.Second, 25*time.Second)
				set(&r.Flags)
				r.Prepare()
				g, err := r.Acquire(t.Context())
				if err != nil {
					t.Errorf("Acquire = %v; stderr:\n%s", err, stderr)
				}
				UnlockAll(g.Leases)
			})
		})
	}
}

func TestBusyDatabaseIsRetriedForAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newBusyLocker(t, time.Hour, 0)
		r.Prepare()
		_, err := r.Acquire(t.Context())
		if took := time.Since(r.Start); !errors.Is(err, holdfast.ErrUnavailable) || took < time.Minute || took > 70*time.Second {
			t.Errorf("Acquire = %v after %v, want ErrUnavailable after a minute", err, took)
		}
	})
}

func TestWaitingRunOutlastsABusyDatabase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r, _ := newBusyLocker(t, 5*time.Minute, 0)
		r.NoWait = false
		r.Prepare()
		g, err := r.Acquire(t.Context())
		if err != nil {
			t.Errorf("Acquire = %v", err)
		}
		UnlockAll(g.Leases)
	})
}

func TestOnlyWaitLimitsOpening(t *testing.T) {
	for wait, want := range map[time.Duration]string{0: "", time.Minute: "", time.Second: "within 5s", 20 * time.Second: "within 20s"} {
		synctest.Test(t, func(t *testing.T) {
			r := New(output.NewPrinter(io.Discard))
			r.Name, r.StoreFlags.Given, r.Wait = "k", "slow://host", wait
			r.Prepare()
			g, err := r.Acquire(t.Context())
			if err == nil {
				UnlockAll(g.Leases)
				r.Store.Close()
			}
			if (err == nil) != (want == "") || err != nil && !(strings.Contains(err.Error(), want) && strings.Contains(err.Error(), "--wait")) {
				t.Errorf("--wait %v: got %v, want %q", wait, err, want)
			}
		})
	}
}

func TestRunNamesTheWaiterOfAReservedLock(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, _ := clitest.NewReservedStore()
		r, stderr := newTestLocker(t, s)
		r.Flags.Shared, r.NoWait = true, true
		r.Prepare()
		if _, err := r.Acquire(t.Context()); exit.Code(err) != exit.Held || !strings.Contains(stderr.String(), clitest.Reserved) {
			t.Errorf("exit code %d and %q, want %d and %q", exit.Code(err), stderr, exit.Held, clitest.Reserved)
		}
	})
}
