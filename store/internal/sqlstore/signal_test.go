package sqlstore

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// signaling is a fake with signals. Its fields must be set before the first request.
type signaling struct {
	*fake
	openErr, setErr error
	replies         chan SignalState // to Await
}

func (f *signaling) OpenSignals(context.Context) (SignalSession, error) {
	if f.record("open", 1); f.openErr != nil {
		return nil, f.openErr
	}
	return fakeSession{f}, nil
}

func (f *signaling) Release(ctx context.Context, ops []*Op) error {
	if ops[0].Name == "awaited" {
		ops[0].Waiters = -1
	}
	return f.fake.Release(ctx, ops)
}

type fakeSession struct{ *signaling }

func (f fakeSession) Close() { f.record("close", 1) }

func (f fakeSession) Set(_ context.Context, raise, lower []int64) error {
	f.record("set", len(raise)-len(lower))
	return f.setErr
}

func (f fakeSession) Await(ctx context.Context, _ int64) (SignalState, error) {
	f.record("await", 1)
	select {
	case state := <-f.replies:
		return state, nil
	case <-time.After(time.Second):
		return SignalRaised, nil
	case <-ctx.Done():
		return 0, ctx.Err()
	}
}

func (*signaling) Places(context.Context, []*Place) error { return nil }

func runSignaling(t *testing.T, test func(*testing.T, *Store, *signaling)) {
	synctest.Test(t, func(t *testing.T) {
		f := &signaling{fake: &fake{t: t, sizes: make(map[string][]int)}, replies: make(chan SignalState, 1000)}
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
	runSignaling(t, func(t *testing.T, s *Store, f *signaling) {
		for range 50 {
			time.AfterFunc(latency/2, func() { signal(s.signals.changed) }) // The sender looks during the hold.
			holdFor(t, s, "own", minSignalAge-1)
			stop := watchHeld(s)
			time.Sleep(minSignalAge - 1)
			stop()
		}
		f.want("open", time.Minute)
	})
}

func TestOnlyAnAwaitedSignalIsLoweredAtOnce(t *testing.T) {
	runSignaling(t, func(t *testing.T, s *Store, f *signaling) {
		for range 2 { // The goroutine ends in between.
			holdFor(t, s, "awaited", maxPoll)
			f.want("set", 0, 1, -1)
			holdFor(t, s, "other", maxPoll)
			f.want("set", 0, 1)
			f.want("set", minSignalAge, -1)
			f.want("close", 2*linger, 1)
		}
	})
}

func TestSignalsOfManyLongHoldsAreBounded(t *testing.T) {
	runSignaling(t, func(t *testing.T, s *Store, f *signaling) {
		for i := range 2000 {
			s.signals.add(strconv.Itoa(i), "owner")
		}
		f.want("set", maxSignalAge-1, maxSignals)
		f.want("close", 0)
		f.want("set", 2*linger, -maxSignals)
		f.want("close", 0, 1)
	})
}

type borrowedPool struct{ *signaling }

func (borrowedPool) OwnsPool() bool { return false }

func TestApplicationsPoolGetsNoSignals(t *testing.T) {
	runSignaling(t, func(t *testing.T, _ *Store, f *signaling) {
		s := New(borrowedPool{f}, driver.Profile{})
		defer s.Close(t.Context())
		defer watchHeld(s)()
		holdFor(t, s, "own", time.Second)
		f.want("open", 0)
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
		runSignaling(t, func(t *testing.T, s *Store, f *signaling) {
			f.openErr, f.setErr = tt.openErr, tt.setErr
			for range 20 {
				holdFor(t, s, "k", time.Second)
			}
			if opens, closes := len(f.drain("open", 0)), len(f.drain("close", 0)); opens != tt.opens || closes != tt.closes {
				t.Errorf("%s: %d opens and %d closes, want %d and %d", name, opens, closes, tt.opens, tt.closes)
			}
		})
	}
}

func TestSignalsNeedAmpleConnections(t *testing.T) {
	if ample(Connections{Used: 1, Limit: 10}) {
		t.Error("a limit of ten leaves room for signals")
	}
	runSignaling(t, func(t *testing.T, s *Store, f *signaling) {
		work := func(seconds int) {
			for range seconds {
				stop := watchHeld(s)
				holdFor(t, s, "own", time.Second)
				stop()
			}
		}
		work(5)
		f.want("open", 0, 1, 1)
		f.used.Store(26)
		work(15)
		f.want("close", 0, 1, 1)
		f.used.Store(0) // because the clients have closed theirs
		work(30)
		f.want("open", 0)
		work(40)
		f.want("open", 0, 1, 1)
	})
}

// The holder's session may have ended, and the row may vanish next.
func TestLoweredSignalOnlyStartsAPoll(t *testing.T) {
	runSignaling(t, func(t *testing.T, s *Store, f *signaling) {
		b := &driver.Busy{Left: time.Hour, Seen: observation{token: 1, state: Held, at: time.Now()}}
		defer s.Watch(driver.Request{Name: "k"}, b, func() { t.Error("the waiter of a held lock woke") })()
		f.drain("poll", 2500*time.Millisecond)
		f.drain("await", 0)
		f.replies <- SignalLowered
		f.want("poll", 0, 1)
		if !s.guard.beforeTry("k") {
			t.Error("a request would not look for a vanished row")
		}
		f.want("await", time.Minute)
	})
}

func TestNoReplyMakesWaitersLoop(t *testing.T) {
	for _, state := range []SignalState{SignalAbsent, SignalRaised, SignalLowered} {
		runSignaling(t, func(t *testing.T, s *Store, f *signaling) {
			for range cap(f.replies) {
				f.replies <- state
			}
			for range 500 {
				defer watchHeld(s)()
			}
			awaits, polls := len(f.drain("await", maxSignalAge)), len(f.drain("poll", 0))
			if awaits == 0 || awaits > polls || polls > 150 {
				t.Errorf("state %d: %d calls of Await and %d polls", state, awaits, polls)
			}
			f.want("await", linger)
			f.want("close", 0, 1)
		})
	}
}
