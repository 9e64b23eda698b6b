package api

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

func TestCallsWithAHandleOutlastTheOutageOfTheClientsTTL(t *testing.T) {
	for name, call := range map[string]func(*env, *client, *holdfast.Lease, func()) error{
		"detach": func(e *env, _ *client, l *holdfast.Lease, outage func()) error {
			outage()
			return errorOf(l.Detach(e.Context()))
		},
		"adopt": func(e *env, a *client, l *holdfast.Lease, outage func()) error {
			h := e.detach(l)
			outage()
			return errorOf(a.Adopt(e.Context(), h, nil))
		},
		"renew": func(e *env, a *client, l *holdfast.Lease, outage func()) error {
			h := e.detach(l)
			outage()
			return errorOf(a.Renew(e.Context(), h, 0))
		},
		"release": func(e *env, a *client, l *holdfast.Lease, outage func()) error {
			h := e.detach(l)
			outage()
			return a.Release(e.Context(), h)
		},
	} {
		t.Run(name, func(t *testing.T) {
			inBubble(t, func(e *env) {
				a := e.open(&holdfast.Options{TTL: 80 * time.Second})
				l := e.lock(a, "k", nil)
				e.noErr(call(e, a, l, func() {
					a.net.Partition(nil)
					time.AfterFunc(37*time.Second, a.net.Heal)
				}))
			})
		})
	}
}

func TestLongTTLDoesNotHangACallWithAHandle(t *testing.T) {
	inBubble(t, func(e *env) {
		a := e.open(nil)
		h := e.detach(e.lock(a, "k", &holdfast.MutexOptions{TTL: 24 * time.Hour}))
		a.net.Partition(nil)
		defer a.net.Heal()
		start := time.Now()
		e.wantErr(a.Release(e.Context(), h), holdfast.ErrUnavailable)
		if got := time.Since(start).Truncate(10 * time.Second); got != 30*time.Second {
			t.Errorf("gave up after %v, want 30 s", got)
		}
	})
}
