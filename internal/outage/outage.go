// Package outage has the formula by which the doctor, the drill and the manual choose a TTL.
package outage

import "time"

// TTL returns the TTL with which a holder outlasts an outage of the given length.
//
// A lease has over half of its TTL left when a renewal is due, and one request may time out
// after the outage.
func TTL(outage time.Duration) time.Duration {
	const timeout, step = 3 * time.Second, 5 * time.Second
	return (2*(outage+timeout) + step - 1).Truncate(step)
}
