package clock

import (
	"testing"
	"time"
)

func TestCacheStale(t *testing.T) {
	for _, c := range []struct {
		mono, wall time.Duration
		want       bool
	}{
		{0, 0, false},
		{500 * time.Millisecond, 500 * time.Millisecond, false},
		{500 * time.Millisecond, 500*time.Millisecond + 100*time.Microsecond, false},
		{time.Millisecond, 60 * time.Second, true},  // suspended for a minute
		{time.Millisecond, -60 * time.Second, true}, // the wall clock was set back
		{time.Millisecond, 3 * time.Millisecond, true},
		{time.Second, time.Second, true}, // too old
	} {
		if got := cacheStale(c.mono, c.wall); got != c.want {
			t.Errorf("cacheStale(%v, %v) = %v, want %v", c.mono, c.wall, got, c.want)
		}
	}
}

func TestCacheMatchesKernel(t *testing.T) {
	for range 3 {
		if got, want := systemSuspended(time.Now()), readSuspended(); (got - want).Abs() > 10*time.Millisecond {
			t.Errorf("systemSuspended() = %v, want about %v", got, want)
		}
	}
}

// Noise in the readings must not move the deadline of a lease.
func TestSuspendedIgnoresNoise(t *testing.T) {
	first := systemSuspended(time.Now())
	for range 100 {
		cache.Store(nil)
		if next := systemSuspended(time.Now()); next != first && (next-first).Abs() < minSuspend {
			t.Fatalf("systemSuspended() changed from %v to %v", first, next)
		}
	}
}
