// Package outage has the formula by which the doctor, the drill and the manual choose a TTL.
//
// # Rare cases
//
// On a slow store, calls fail after the URL's timeout, and Unlock after 3 s. A call that times out
// can also cost the client its connection, and a slow login can then make the next renewal too
// late. On Kubernetes, S3 and MongoDB, a client can keep about a hundred locks if every reply takes
// 5 s.
//
// On ZooKeeper, a holder renews every tenth of the session timeout, and its default time to stop is
// a tenth of the TTL or of that timeout, whichever is shorter. On Redlock, the TTL may not exceed
// max_ttl. On SQLite, the locks of a killed private agent last for their TTL, because the agent's
// program may still be working.
package outage

import "time"

// TTL returns the TTL with which a holder outlasts an outage of the given length.
//
// A lease has over half of its TTL left when a renewal is due. The callers cannot know whether
// requests are refused or lost, so TTL also allows for one that times out after the outage.
// docs/guides/ttl.md states the rule, and test/api/outage_test.go tests both.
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
