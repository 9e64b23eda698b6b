package api

import (
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

const years = 365 * 24 * time.Hour

// An invalid option fails before any request is sent. The error gives the value and
// the rule or remedy.
func TestMutexOptions(t *testing.T) {
	for _, c := range []struct {
		name string
		o    holdfast.MutexOptions
		text []string // substrings of the error; nil for valid options
	}{
		{"all defaults", holdfast.MutexOptions{}, nil},
		{"shortest TTL", holdfast.MutexOptions{TTL: time.Millisecond}, nil},
		{"longest TTL", holdfast.MutexOptions{TTL: 10 * years}, nil},
		{"longest AtLeast", holdfast.MutexOptions{AtLeast: 10 * years}, nil},
		{"largest Margin", holdfast.MutexOptions{TTL: 10 * time.Second, Margin: 4898 * time.Millisecond}, nil},
		{"Margin with AtLeast", holdfast.MutexOptions{TTL: time.Second, AtLeast: time.Minute, Margin: 10 * time.Second}, nil},
		{"no limits", holdfast.MutexOptions{MaxHold: math.MaxInt64, Wait: math.MaxInt64, Patience: math.MaxInt64, MaxWaiters: math.MaxInt}, nil},
		{"tiny limits", holdfast.MutexOptions{MaxHold: time.Hour, AtLeast: 1, Margin: 1, Wait: 1}, nil},
		{"unlimited Patience", holdfast.MutexOptions{Patience: -1}, nil},

		{"negative TTL", holdfast.MutexOptions{TTL: -1}, []string{"TTL -1ns", "negative", "default"}},
		{"negative MaxHold", holdfast.MutexOptions{MaxHold: -time.Second}, []string{"MaxHold -1s", "negative", "default"}},
		{"short MaxHold", holdfast.MutexOptions{MaxHold: 60}, []string{"MaxHold 60ns", "too short"}},
		{"negative AtLeast", holdfast.MutexOptions{AtLeast: -time.Second}, []string{"AtLeast -1s", "negative", "default"}},
		{"negative Margin", holdfast.MutexOptions{Margin: -time.Second}, []string{"Margin -1s", "negative", "default"}},
		{"negative Wait", holdfast.MutexOptions{Wait: -time.Second}, []string{"Wait -1s", "negative", "default"}},
		{"negative Patience", holdfast.MutexOptions{Patience: -2}, []string{"Patience -2ns", "negative", "-1"}},
		{"negative MaxWaiters", holdfast.MutexOptions{MaxWaiters: -1}, []string{"MaxWaiters -1", "negative", "0"}},
		{"short TTL", holdfast.MutexOptions{TTL: time.Millisecond - 1}, []string{"TTL 999.999µs", "too short", "memory", "at least 1ms"}},
		{"short TTL with AtLeast", holdfast.MutexOptions{TTL: 1, AtLeast: time.Minute}, []string{"TTL 1ns", "too short"}},
		{"long TTL", holdfast.MutexOptions{TTL: 10*years + 1}, []string{"87600h0m0.000000001s", "too long", "memory", "at most 87600h"}},
		{"MaxInt64 TTL", holdfast.MutexOptions{TTL: math.MaxInt64}, []string{"TTL", "too long"}},
		{"MaxInt64 AtLeast", holdfast.MutexOptions{AtLeast: math.MaxInt64}, []string{"AtLeast", "too long"}},
		{"large Margin", holdfast.MutexOptions{TTL: 10 * time.Second, Margin: 4898*time.Millisecond + 1}, []string{"Margin 4.898000001s", "half of the TTL 10s", "102ms", "lower the Margin"}},
		{"MaxInt64 Margin", holdfast.MutexOptions{Margin: math.MaxInt64}, []string{"Margin", "half of the TTL", "lower"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(nil)
				l, err := a.Mutex("k", &c.o).Lock(e.Context())
				if len(c.text) == 0 {
					if err != nil {
						t.Fatal(err)
					}
					e.noErr(l.Check())
					e.unlock(l)
					return
				}
				e.wantErr(err, holdfast.ErrInvalid)
				for _, part := range append(c.text, `"k"`) {
					if err != nil && !strings.Contains(err.Error(), part) {
						t.Errorf("%q does not contain %q", err, part)
					}
				}
				_, err = a.Mutex("k", &c.o).TryLock(e.Context())
				e.wantErr(err, holdfast.ErrInvalid)
				if calls := a.net.Calls(); len(calls) > 0 {
					t.Errorf("invalid options caused requests: %v", calls)
				}
			})
		})
	}
}

func TestClientOptions(t *testing.T) {
	for _, c := range []struct {
		name string
		o    *holdfast.Options
		text []string
	}{
		{"nil", nil, nil},
		{"all defaults", &holdfast.Options{}, nil},
		{"largest", &holdfast.Options{Timeout: math.MaxInt64, Drift: 0.25}, nil},
		{"negative Timeout", &holdfast.Options{Timeout: -time.Second}, []string{"Timeout -1s", "negative", "3s"}},
		{"short Timeout", &holdfast.Options{Timeout: 1}, []string{"Timeout 1ns", "too short"}},
		{"negative Drift", &holdfast.Options{Drift: -0.01}, []string{"Drift -0.01", "range", "0.25"}},
		{"large Drift", &holdfast.Options{Drift: 0.26}, []string{"Drift 0.26", "range"}},
		{"nil monitor", &holdfast.Options{Monitors: make([]holdfast.Monitor, 1)}, []string{"Monitors[0]", "nil"}},
		{"unknown policy", &holdfast.Options{Deadlocks: 3}, []string{"Deadlocks 3", "BreakDeadlocks"}},
		{"NaN Drift", &holdfast.Options{Drift: math.NaN()}, []string{"Drift NaN", "range"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			client, err := holdfast.New(memstore.NewServer().Store(), c.o)
			if len(c.text) == 0 {
				if err != nil {
					t.Fatal(err)
				}
				if err := client.Close(t.Context()); err != nil {
					t.Error(err)
				}
				return
			}
			if !errors.Is(err, holdfast.ErrInvalid) {
				t.Errorf("New: %v", err)
			}
			for _, part := range c.text {
				if err != nil && !strings.Contains(err.Error(), part) {
					t.Errorf("%q does not contain %q", err, part)
				}
			}
		})
	}
}

// The limits in the store's Profile are enforced too.
func TestStoreLimits(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.openOn(withProfile{e.srv.Store(), func(p *driver.Profile) {
			p.MinTTL, p.MaxTTL, p.MaxName = time.Second, time.Minute, 10
		}}, nil)
		for _, o := range []holdfast.MutexOptions{{TTL: time.Second - 1}, {TTL: time.Minute + 1}, {AtLeast: time.Hour}} {
			_, err := a.Mutex("k", &o).Lock(e.Context())
			e.wantErr(err, holdfast.ErrInvalid)
		}
		_, err := a.Mutex("12345678901", nil).Lock(e.Context())
		e.wantErr(err, holdfast.ErrInvalid)
		l := e.lock(a, "1234567890", &holdfast.MutexOptions{TTL: time.Minute})
		e.wantErr(l.Extend(e.Context(), time.Minute), holdfast.ErrInvalid)
		e.unlock(l)
	})
}

// The mutex keeps a copy of its options.
func TestOptionsAreCopied(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		o := &holdfast.MutexOptions{TTL: ttl}
		m := a.Mutex("k", o)
		o.TTL = -1
		l, err := m.Lock(e.Context())
		if err != nil {
			t.Fatal(err)
		}
		e.unlock(l)
	})
}

// The request timeout is the smaller of Options.Timeout and a third of the TTL.
func TestTimeout(t *testing.T) {
	for _, c := range []struct {
		timeout, ttl, want time.Duration
	}{
		{0, 0, 3 * time.Second},
		{0, 6 * time.Second, 2 * time.Second},
		{time.Second, 0, time.Second},
		{time.Hour, 30 * time.Second, 10 * time.Second},
		{time.Microsecond, 0, time.Microsecond},
	} {
		inBubble(t, func(e *env) {
			a := e.open(&holdfast.Options{Timeout: c.timeout})
			a.net.Partition(nil)
			start := time.Now()
			_, err := a.Mutex("k", &holdfast.MutexOptions{TTL: c.ttl}).TryLock(e.Context())
			e.wantErr(err, holdfast.ErrUnavailable)
			if took := time.Since(start); took != c.want {
				t.Errorf("Timeout %v, TTL %v: a request took %v, want %v", c.timeout, c.ttl, took, c.want)
			}
			if got := a.calls(drivertest.Try)[0].Request.NotAfter.Sub(start); got != c.want {
				t.Errorf("NotAfter %v after sending, want %v", got, c.want)
			}
		})
	}
}
