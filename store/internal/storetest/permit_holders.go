package storetest

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A Semaphore is a semaphore in which each of many holders has one permit.
type Semaphore struct {
	Store   driver.Store
	Holders int
	Request func() driver.Request // returns a new owner's request for one permit
}

// Fill returns a semaphore whose holders have each sent one request.
func Fill(t *testing.T, s driver.Store, holders int, request func() driver.Request) Semaphore {
	for range holders {
		_, err := s.Try(t.Context(), request())
		check(t, err)
	}
	return Semaphore{s, holders, request}
}

// ManyPermitHolders checks that the median time of each request on any of the semaphores is
// at most maxRatio times that on the first. It alternates between the semaphores, so that a
// busy machine slows them alike. If they have one free permit each, it also times refusals.
func ManyPermitHolders(t *testing.T, rounds, maxRatio int, semaphores ...Semaphore) {
	times := make([]map[string][]time.Duration, len(semaphores))
	for i := range times {
		times[i] = map[string][]time.Duration{}
	}
	for range rounds {
		for i, s := range semaphores {
			s.cycle(t, times[i])
		}
	}
	for request, base := range times[0] {
		few := median(base)
		for i := 1; i < len(semaphores); i++ {
			many := median(times[i][request])
			t.Logf("%s: %v among %d holders, %v among %d", request, few, semaphores[0].Holders, many, semaphores[i].Holders)
			if many > time.Duration(maxRatio)*few {
				t.Errorf("the time of each %s grows with the number of holders", request)
			}
		}
	}
}

// cycle acquires, renews and releases a permit, and adds the time of each request to times.
func (s Semaphore) cycle(t *testing.T, times map[string][]time.Duration) {
	measure := func(request string, send func()) {
		start := time.Now()
		send()
		times[request] = append(times[request], time.Since(start))
	}
	ctx, r := t.Context(), s.Request()
	var h driver.Hold
	measure("acquisition", func() {
		g, err := s.Store.Try(ctx, r)
		check(t, err)
		h = g.Hold
	})
	if s.Holders+1 == r.Capacity {
		measure("refusal", func() {
			if _, err := s.Store.Try(ctx, s.Request()); !errors.As(err, new(*driver.Busy)) {
				t.Fatalf("Try on a full semaphore returned %v, want Busy", err)
			}
		})
	}
	measure("renewal", func() {
		var err error
		s.Store.Renew(ctx, []driver.Hold{h}, func(_ int, _ driver.Validity, e error) { err = e })
		check(t, err)
	})
	measure("release", func() {
		if released, err := s.Store.Release(ctx, h); err != nil || !released.Freed {
			t.Fatalf("Release returned %+v, %v", released, err)
		}
	})
}

func median(times []time.Duration) time.Duration {
	return slices.Sorted(slices.Values(times))[len(times)/2]
}
