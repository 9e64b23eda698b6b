package locks

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

func hold(t *testing.T, s *Store) driver.Hold {
	g, err := s.Try(t.Context(), driver.Request{Name: "own", Kind: driver.Mutex, TTL: 24 * time.Hour})
	if err != nil {
		t.Fatal(err)
	}
	return g.Hold
}

func TestOnlyAHoldersCancellationIsDelayed(t *testing.T) {
	run(t, func(t *testing.T, s *Store, _ *fakebackend.Backend) {
		const cancelGrace = time.Second
		const short = cancelGrace / 10
		wantEnd := func(what string, want, timeout time.Duration, interrupt func(cancel func())) {
			ctx, cancel := context.WithTimeout(t.Context(), timeout)
			defer cancel()
			defer time.AfterFunc(short, func() { interrupt(cancel) }).Stop()
			begin := time.Now()
			if _, err := s.Get(ctx, "silent"); err == nil || time.Since(begin) != want {
				t.Errorf("%s returned %v after %v, want an error after %v", what, err, time.Since(begin), want)
			}
		}
		call := func(cancel func()) { cancel() }
		wantEnd("a canceled read", short, time.Hour, call)
		hold(t, s)
		wantEnd("a holder's canceled read", cancelGrace, time.Hour, call)
		wantEnd("a read with a deadline", 2*short, 2*short, func(func()) {})
		// The watch has opened a second connection, which the client soon closes.
		time.Sleep(5 * time.Second)
		wantEnd("a read at Close", short+sweepGrace, time.Hour, func(func()) { s.Close(t.Context()) }) // whose sweep waits for the read
	})
}

func TestConnectionsReportsOneForEachHolder(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		f.Used.Store(90)
		if n, err := s.Connections(t.Context()); err != nil || n != (driver.Connections{Used: 90, Limit: 100, PerHolder: 1}) {
			t.Errorf("Connections returned %+v, %v", n, err)
		}
	})
}

func TestNewHolderSweepsAfterItsFirstRenewalOrAtClose(t *testing.T) {
	for name, next := range map[string]func(*Store, driver.Hold){
		"renewal": func(s *Store, h driver.Hold) {
			s.Renew(context.Background(), []driver.Hold{h}, func(int, driver.Validity, error) {})
		},
		"close": func(s *Store, _ driver.Hold) { s.Close(context.Background()) },
	} {
		t.Run(name, func(t *testing.T) {
			run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
				h := hold(t, s)
				f.Want("sweep", 10*time.Second)
				next(s, h)
				f.Want("sweep", time.Second, 1)
			})
		})
	}
}

// A pool closes a connection that is idle for a minute.
func TestHolderWithRareRenewalsKeepsItsConnectionInUse(t *testing.T) {
	run(t, func(t *testing.T, s *Store, f *fakebackend.Backend) {
		hold(t, s)
		synctest.Wait()
		for range 20 {
			if !slices.Contains(f.Drain("sweep", 50*time.Second), 1) {
				t.Fatal("the connection was idle for 50 s")
			}
		}
	})
}
