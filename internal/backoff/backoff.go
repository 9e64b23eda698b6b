// Package backoff computes and waits for retry delays.
package backoff

import (
	"context"
	"math/rand/v2"
	"time"
)

// Delay returns the retry delay after n consecutive failures, for n ≥ 1. It starts
// at 50 ms and doubles up to one second. A jitter of ±50% keeps clients from
// retrying at the same time.
func Delay(n int) time.Duration {
	d := min(50*time.Millisecond<<min(n-1, 10), time.Second)
	return d/2 + rand.N(d)
}

// Sleep waits until d has passed or ctx is done. It reports whether ctx is still live.
func Sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		// In testing/synctest, a select runs a timer that is already due, and two of those
		// at once can crash the race detector (golang/go#78156). scripts/due-timers.sh finds them.
		return ctx.Err() == nil
	}
	select {
	case <-ctx.Done():
	case <-time.After(d):
	}
	return ctx.Err() == nil
}
