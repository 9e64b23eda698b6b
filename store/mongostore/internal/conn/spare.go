package conn

import "time"

// The driver gives a free connection to the request that has waited longest. On a slow server, one
// with a short limit would take it from a patient renewal between two steps, and then close it. So
// while a renewal is overdue, other requests use a second client, which connects on first use.

// trackPatient is called for each request of a patient renewal.
func (c *Client) trackPatient() (done func()) {
	timer := time.AfterFunc(c.Config.Timeout/2, func() { c.overdue.Add(1) })
	return func() {
		if !timer.Stop() {
			time.AfterFunc(c.Config.Timeout, func() { c.overdue.Add(-1) }) // by then its next step is overdue too
		}
	}
}

// forShortRequest returns the client for a request with the usual limit.
func (c *Client) forShortRequest() *Client {
	if c.overdue.Load() <= 0 || c.Borrowed() {
		return c
	}
	return c.spare
}
