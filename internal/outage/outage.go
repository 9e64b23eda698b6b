// Package outage has the formula by which the doctor, the drill and the manual choose a TTL.
package outage

import "time"

// TTL returns the TTL with which a holder outlasts an outage of the given length.
//
// A lease has over half of its TTL left when a renewal is due. The callers cannot know whether
// requests are refused or vanish, so TTL also allows for one that times out after the outage.
// docs/guides/ttl.md states the rule, and internal/engine/outage_test.go tests both.
func TTL(outage time.Duration) time.Duration {
	const timeout = 3 * time.Second
	return roundUp(2 * (outage + timeout))
}

// SessionTTL is like TTL, for a store with sessions. A renewal confirms only a part of a session,
// so a holder can count on a third of it.
func SessionTTL(outage time.Duration) time.Duration {
	return max(TTL(outage), roundUp(3*outage))
}

func roundUp(d time.Duration) time.Duration {
	const step = 5 * time.Second
	return (d + step - 1).Truncate(step)
}
