package api

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/outage"
)

// An outageKind is a way in which a store fails to answer.
type outageKind struct {
	name  string
	begin func(*client)
}

var (
	restart = outageKind{"a restart", func(c *client) { c.net.Partition(driver.ErrUnknown) }}
	stall   = outageKind{"a stall", func(c *client) { c.net.Freeze() }}
	silence = outageKind{"a silence", func(c *client) { c.net.Partition(nil) }}
)

// wantSurvival checks the fate of a lease in an outage that begins just before a renewal, which is
// the worst moment. It does so with and without patient renewals.
func wantSurvival(t *testing.T, want bool, ttl time.Duration, kind outageKind, length time.Duration) {
	t.Helper()
	for _, patient := range []int{0, 8} {
		var err error
		inBubble(t, func(e *env) {
			e.interfaces.PatientRenewals = patient
			c := e.open(nil)
			l := e.lock(c, "k", &holdfast.MutexOptions{TTL: ttl})
			time.Sleep(ttl/3 - time.Millisecond)
			kind.begin(c)
			time.Sleep(length)
			c.heal()
			time.Sleep(ttl)
			err = l.Unlock()
		})
		if (err == nil) != want {
			t.Errorf("TTL %v, %d patient renewals, %s of %v: got %v, want survival: %v", ttl, patient, kind.name, length, err, want)
		}
	}
}

// This is the rule of docs/guides/ttl.md.
func TestHolderSurvivesAnOutageOfHalfItsTTL(t *testing.T) {
	for ttl := time.Second; ttl <= 90*time.Second; ttl += time.Second {
		wantSurvival(t, true, ttl, restart, ttl/2)
		wantSurvival(t, true, ttl, stall, ttl/2)
		wantSurvival(t, true, ttl, silence, max(ttl/2-3*time.Second, ttl/4))
		wantSurvival(t, false, ttl, restart, ttl*6/10)
	}
}

func TestAdvisedTTLOutlastsEachKindOfOutage(t *testing.T) {
	for length := time.Second / 2; length <= 45*time.Second; length += time.Second / 2 {
		for _, kind := range []outageKind{restart, stall, silence} {
			wantSurvival(t, true, outage.TTL(length), kind, length)
		}
	}
}
