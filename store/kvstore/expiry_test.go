package kvstore_test

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

func TestNewProcessTakesDeadHoldersLockButNeverEarly(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		s.Offset.Store(int64(-time.Hour))
		for i := range 20 {
			time.Sleep(137 * ms) // varies the fraction of the second
			ttl := 3*time.Second + time.Duration(i)*210*ms
			acquire(t, s.Link(0).Store(t), ttl)
			time.Sleep(ttl - ms)
			ahead := s.Link(0)
			ahead.Skew = state.Skew
			if free(t, ahead) {
				t.Fatalf("a hold of %v ended early", ttl)
			}
			time.Sleep(2*s.Resolution + state.Skew + ms)
			if !free(t, s.Link(0)) {
				t.Fatalf("a hold of %v has not ended", ttl)
			}
		}
	})
}

func TestWaiterTakesDeadHoldersLockAfterExactlyTheTTL(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		acquire(t, s.Link(0).Store(t), 45*time.Second) // the waiter writes the record meanwhile
		c := s.Link(0).ClientWith(t, &kvstore.Options{ObservedExpiry: true})
		s.Offset.Store(int64(time.Hour))
		takes(t, 45*time.Second, 45*time.Second, func() { lock(t, c, nil) })
	})
}

func TestShorterRenewalKeepsTheHoldForBothRules(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		store := s.Link(0).Store(t)
		h := acquire(t, store, time.Minute)
		h.TTL = time.Second
		store.Renew(t.Context(), []driver.Hold{h}, func(_ int, v driver.Validity, err error) {
			if err != nil || v.TTL != time.Minute {
				t.Errorf("Renew returned %v, %v", v.TTL, err)
			}
		})
		takes(t, time.Minute, time.Minute, func() { lock(t, s.Link(0).Client(t), nil) })
	})
}

func TestGrantWithoutReadCountsTheTimeSinceTheLastReply(t *testing.T) {
	var suspended atomic.Int64
	defer func(f func(time.Time) time.Duration) { clock.SuspendSource = f }(clock.SuspendSource)
	clock.SuspendSource = func(time.Time) time.Duration { return time.Duration(suspended.Load()) }
	const gap = 50 * time.Second
	for name, c := range map[string]struct {
		slept, suspended, unnoticed time.Duration
		requests                    int64
	}{
		"idle":           {slept: gap, requests: 1},
		"slow clock":     {slept: gap, unnoticed: gap / 100, requests: 1},
		"suspended":      {slept: 2 * time.Second, suspended: gap, requests: 1},
		"paused machine": {unnoticed: gap, requests: 3},
	} {
		t.Run(name, func(t *testing.T) {
			on(t, kvmem.Exact, func(t *testing.T, s *kvmem.Server) {
				l := s.Link(0)
				store := l.Store(t)
				_, err := store.Release(t.Context(), acquire(t, store, time.Second))
				must(t, err)
				time.Sleep(c.slept)
				suspended.Add(int64(c.suspended))
				s.Offset.Add(int64(c.suspended + c.unnoticed))
				l.Requests()
				acquire(t, store, 5*time.Second)
				time.Sleep(5*time.Second - ms)
				ahead := s.Link(0)
				ahead.Skew = state.Skew
				if free(t, ahead) {
					t.Error("the hold ended early")
				}
				if n := l.Requests(); n != c.requests {
					t.Errorf("the grant took %d requests, want %d", n, c.requests)
				}
			})
		})
	}
}

func TestServerClockThatStepsBackEndsNoHold(t *testing.T) {
	onServers(t, func(t *testing.T, s *kvmem.Server) {
		lease := lock(t, s.Link(ms).Client(t), nil)
		time.AfterFunc(time.Second, func() { s.Offset.Store(int64(-time.Hour)) })
		time.AfterFunc(2*time.Minute, func() { _ = lease.Unlock() })
		takes(t, 2*time.Minute, 122*time.Second, func() {
			if next := lock(t, s.Link(ms).Client(t), nil); next.Token() <= lease.Token() {
				t.Errorf("token %d came after %d", next.Token(), lease.Token())
			}
		})
	})
}

func TestCoarseClockSkipsNoJob(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		for i := range 20 {
			ran, err := s.Link(0).Client(t).Once("job", 5*time.Second, nil).TryDo(t.Context(), nothing)
			must(t, err)
			rested := s.Link(0).Client(t).Mutex("x", &holdfast.MutexOptions{AtLeast: 4900 * ms}).TryDo(t.Context(), nothing) == nil
			if want := i%2 == 0; ran != want || rested != want {
				t.Fatalf("start %d: the period is over: %v, the minimum hold: %v, want %v", i, ran, rested, want)
			}
			time.Sleep([]time.Duration{4400 * ms, 670 * ms}[i%2])
		}
	})
}

func TestWrongWallClockDoesNotShortenPeriod(t *testing.T) {
	for _, offset := range []time.Duration{-time.Hour, time.Hour} {
		on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
			s.Offset.Store(int64(offset))
			time.Sleep(999 * ms)
			store := s.Link(0).Store(t)
			_, err := store.Put(t.Context(), driver.Put{Name: "x", Version: 1, Data: []byte("a")})
			must(t, err)
			time.Sleep(5001 * ms)
			if v, err := store.Get(t.Context(), "x"); err != nil || v.Age != 5*time.Second {
				t.Errorf("the age is %v, %v; want 5s", v.Age, err)
			}
			findings, err := store.Diagnose(t.Context())
			if err != nil || findings[0].Severity != driver.Warning {
				t.Errorf("the doctor found %v, %v", findings, err)
			}
		})
	}
}

func TestObservedExpiryEndsMinimumHoldButListsDeadHolder(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		process := func() *holdfast.Client { return s.Link(0).ClientWith(t, &kvstore.Options{ObservedExpiry: true}) }
		acquire(t, s.Link(0).Store(t), time.Second)
		for range 2 {
			must(t, process().Mutex("job", &holdfast.MutexOptions{AtLeast: time.Minute}).TryDo(t.Context(), nothing))
			time.Sleep(time.Minute)
		}
		if hs, err := process().Holders(t.Context()); len(hs) != 1 {
			t.Errorf("Holders returned %v, %v", hs, err)
		}
	})
}

func TestRoundedDatesNeitherStretchPeriodsNorAlarmTheDoctor(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		s.Amazon = true
		c := s.Link(0).Client(t)
		const period = 5100 * ms
		for range 10 {
			if ran, err := c.Once("x", period, nil).TryDo(t.Context(), nothing); !ran {
				t.Errorf("a punctual start was skipped: %v", err)
			}
			if found, err := s.Link(0).Store(t).Diagnose(t.Context()); err != nil || found[0].Severity != driver.Fine {
				t.Errorf("Diagnose returned %+v, %v", found, err)
			}
			time.Sleep(period)
		}
	})
}
