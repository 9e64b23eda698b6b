package locks

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/line"
)

const (
	minSignalAge = 10 * time.Millisecond
	linger       = 4 * time.Second
)

func runSignaling(t *testing.T, test func(*testing.T, *Store, *fakebackend.Signaling)) {
	synctest.Test(t, func(t *testing.T) {
		f := fakebackend.NewSignaling(t)
		s := New(f, driver.Profile{})
		defer s.Close(t.Context())
		test(t, s, f)
	})
}

func holdFor(t *testing.T, s *Store, name string, d time.Duration) {
	g, err := s.Try(t.Context(), driver.Request{Name: name, Kind: driver.Mutex, TTL: time.Hour})
	time.Sleep(d)
	if err == nil {
		_, err = s.Release(t.Context(), g.Hold)
	}
	if err != nil {
		t.Error(err)
	}
}

func TestShortHoldsAndWaitsUseNoSignal(t *testing.T) {
	runSignaling(t, func(t *testing.T, s *Store, f *fakebackend.Signaling) {
		for range 50 {
			time.AfterFunc(fakebackend.Latency/2, func() { // The sender looks during the hold.
				s.signals.Add("other", "owner")
				s.signals.Remove("other", "owner")
			})
			holdFor(t, s, "own", minSignalAge-1)
			stop := watchHeld(s)
			time.Sleep(minSignalAge - 1)
			stop()
		}
		f.Want("open", time.Minute)
	})
}

func TestOnlyAnAwaitedSignalIsLoweredAtOnce(t *testing.T) {
	runSignaling(t, func(t *testing.T, s *Store, f *fakebackend.Signaling) {
		for range 2 { // The goroutine ends in between.
			holdFor(t, s, "awaited", line.MaxPoll)
			f.Want("set", 0, 1, -1)
			holdFor(t, s, "other", line.MaxPoll)
			f.Want("set", 0, 1)
			f.Want("set", minSignalAge, -1)
			f.Want("close", 2*linger, 1)
		}
	})
}

func TestApplicationsPoolGetsNoSignals(t *testing.T) {
	runSignaling(t, func(t *testing.T, _ *Store, f *fakebackend.Signaling) {
		f.Borrowed = true
		s := New(f, driver.Profile{})
		defer s.Close(t.Context())
		defer watchHeld(s)()
		holdFor(t, s, "own", time.Second)
		f.Want("open", 0)
	})
}

func TestSignalsPauseAfterAFailure(t *testing.T) {
	for name, tt := range map[string]struct {
		openErr, setErr error
		opens, closes   int
	}{
		"unsupported":   {errors.ErrUnsupported, nil, 1, 0},
		"no connection": {driver.ErrUnavailable, nil, 4, 0},
		"a lost reply":  {nil, driver.ErrUnknown, 4, 4},
	} {
		runSignaling(t, func(t *testing.T, s *Store, f *fakebackend.Signaling) {
			f.OpenErr, f.SetErr = tt.openErr, tt.setErr
			for range 20 {
				holdFor(t, s, "k", time.Second)
			}
			if opens, closes := len(f.Drain("open", 0)), len(f.Drain("close", 0)); opens != tt.opens || closes != tt.closes {
				t.Errorf("%s: %d opens and %d closes, want %d and %d", name, opens, closes, tt.opens, tt.closes)
			}
		})
	}
}

func TestSignalsNeedAmpleConnections(t *testing.T) {
	runSignaling(t, func(t *testing.T, s *Store, f *fakebackend.Signaling) {
		work := func(seconds int) {
			for range seconds {
				stop := watchHeld(s)
				holdFor(t, s, "own", time.Second)
				stop()
			}
		}
		work(5)
		f.Want("open", 0, 1, 1)
		f.Used.Store(26)
		work(15)
		f.Want("close", 0, 1, 1)
		f.Used.Store(0) // because the clients have closed theirs
		work(30)
		f.Want("open", 0)
		work(40)
		f.Want("open", 0, 1, 1)
	})
}
