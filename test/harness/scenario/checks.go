package scenario

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast"
)

// Sec converts seconds to a duration.
func (e *Env) Sec(n float64) time.Duration { return time.Duration(n * float64(time.Second)) }

// Sleep is for delays that are part of the scenario.
func (e *Env) Sleep(d time.Duration) { <-time.After(d) }

// Eventually stops the test unless cond becomes true within d.
func (e *Env) Eventually(d time.Duration, what string, cond func() bool) {
	e.Helper()
	for end := time.Now().Add(d + e.Slack); !cond(); e.Sleep(e.poll) {
		if time.Now().After(end) {
			e.Fatalf("condition not met within %v: %s", d, what)
		}
	}
}

// Consistently stops the test unless cond stays true for d.
func (e *Env) Consistently(d time.Duration, what string, cond func() bool) {
	e.Helper()
	for start := time.Now(); ; e.Sleep(e.poll) {
		if !cond() {
			e.Fatalf("condition became false after %v: %s", time.Since(start), what)
		}
		if time.Since(start) >= d {
			return
		}
	}
}

// NoErr fails the test if err is not nil.
func (e *Env) NoErr(err error) {
	e.Helper()
	if err != nil {
		e.Errorf("unexpected error: %v", err)
	}
}

// WantErr fails the test unless err matches all targets.
func (e *Env) WantErr(err error, targets ...error) {
	e.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			e.Errorf("error = %v, want %v", err, target)
		}
	}
}

// WantNotErr fails the test if err matches target.
func (e *Env) WantNotErr(err, target error) {
	e.Helper()
	if errors.Is(err, target) {
		e.Errorf("error %v unexpectedly matches %q", err, target)
	}
}

// Must stops the test unless ok is true.
func (e *Env) Must(what string, ok bool) {
	e.Helper()
	if !ok {
		e.Fatalf("check failed: %s", what)
	}
}

// Granted returns the lease of a call that has to succeed.
func (e *Env) Granted(l *holdfast.Lease, err error) *holdfast.Lease {
	e.Helper()
	if err != nil {
		e.Fatal(err)
	}
	return l
}
