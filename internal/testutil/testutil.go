// Package testutil has the helpers that the tests of all packages share. It and the packages below it
// serve only Holdfast's own tests, and are not covered by the compatibility promise.
package testutil

import (
	"os"
	"strconv"
	"testing"
	"time"
)

// Timeout is how long a test waits for an event before it reports a hang. It is
// far longer than a busy machine needs, so it says nothing about speed.
const Timeout = time.Minute

// pollInterval is the pause between two checks of a condition.
const pollInterval = 5 * time.Millisecond

// Eventually waits until cond returns true, and fails the test after [Timeout].
// what describes the condition, as in "the lock is free".
func Eventually(tb testing.TB, what string, cond func() bool) {
	tb.Helper()
	if !Poll(cond) {
		tb.Fatalf("timed out after %v waiting until %s", Timeout, what)
	}
}

// Poll reports whether cond returns true within [Timeout]. It is for callers
// that report the failure themselves.
func Poll(cond func() bool) bool {
	deadline := time.Now().Add(Timeout)
	for !cond() {
		if time.Now().After(deadline) {
			return false
		}
		time.Sleep(pollInterval)
	}
	return true
}

// Receive returns the next value from c, and fails the test after [Timeout].
// what describes the value, as in "the result of Lock".
func Receive[T any](tb testing.TB, what string, c <-chan T) (v T) {
	tb.Helper()
	select {
	case v = <-c:
	case <-time.After(Timeout):
		tb.Fatalf("timed out after %v waiting for %s", Timeout, what)
	}
	return v
}

// Rounds returns how often a test repeats its work: gate in the gate and soak in
// the soak, multiplied by the environment variable HOLDFAST_ROUNDS if it is set.
func Rounds(tb testing.TB, gate, soak int) int {
	tb.Helper()
	n := gate
	if Soak {
		n = soak
	}
	text := os.Getenv("HOLDFAST_ROUNDS")
	if text == "" {
		return n
	}
	factor, err := strconv.Atoi(text)
	if err != nil || factor < 1 {
		tb.Fatalf("invalid HOLDFAST_ROUNDS %q: expected a positive integer", text)
	}
	return n * factor
}
