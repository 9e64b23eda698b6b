package registry

import (
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// renewals describes the latest two requests that have moved a hold's expiry.
type renewals struct {
	latest, previous time.Time // when their replies came
	stopAt           time.Time // when the holder must be told to stop if only the previous one counts
}

// recordRenewal is called before a renewal moves h.validUntil. The caller must hold the registry's mutex.
func (h *Hold) recordRenewal(ttl time.Duration) {
	if h.renewals == nil {
		h.renewals = &renewals{latest: h.since}
	}
	// A third of the TTL is more than the usual margin.
	*h.renewals = renewals{latest: time.Now(), previous: h.renewals.latest, stopAt: h.validUntil.Add(-ttl / 3)}
}

// WrittenAfter reports whether any hold was granted or renewed after the given time. overdue has those
// whose holders must stop now if these requests do not count.
func (r *Registry) WrittenAfter(t time.Time) (found bool, overdue []driver.Hold) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for owner, h := range r.holds {
		last := renewals{latest: h.since}
		if h.renewals != nil {
			last = *h.renewals
		}
		if h.resting || !last.latest.After(t) {
			continue
		}
		found = true
		if last.previous.After(t) || time.Now().After(last.stopAt) {
			overdue = append(overdue, driver.Hold{Name: h.name, Owner: owner})
		}
	}
	return found, overdue
}
