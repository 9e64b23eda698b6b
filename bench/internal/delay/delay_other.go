//go:build !linux

package delay

import (
	"errors"
	"time"
)

// Proxy fails on this system.
func Proxy(string, time.Duration) (addr string, stop func() error, err error) {
	return "", nil, errors.New("the proxy needs Linux; select other benchmarks with -run")
}

// Proxy fails on this system.
func (*Traffic) Proxy(target string, d time.Duration) (addr string, stop func() error, err error) {
	return Proxy(target, d)
}

// A Sleeper pauses a goroutine with Go's timers.
type Sleeper struct{}

// NewSleeper returns a Sleeper.
func NewSleeper() (*Sleeper, error) { return &Sleeper{}, nil }

// Sleep returns after d.
func (*Sleeper) Sleep(d time.Duration) error {
	time.Sleep(d)
	return nil
}

// Close does nothing.
func (*Sleeper) Close() error { return nil }
