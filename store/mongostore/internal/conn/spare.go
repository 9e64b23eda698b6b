package conn

import (
	"sync"
	"time"
)

// The driver gives a free connection to the request that has waited longest. On a slow server, one
// with a short limit would take it from a patient renewal between two steps, and then close it. So
// while a renewal is overdue, other requests use a second client, which connects on first use.

// A spare is that second client.
type spare struct {
	mu      sync.Mutex
	overdue int // the number of requests of patient renewals
	client  *Client
}

// trackPatient is called for each request of a patient renewal.
func (c *Client) trackPatient() (done func()) {
	add := func(n int) {
		c.spare.mu.Lock()
		defer c.spare.mu.Unlock()
		c.spare.overdue += n
	}
	timer := time.AfterFunc(c.Config.Timeout/2, func() { add(1) })
	return func() {
		if !timer.Stop() {
			time.AfterFunc(c.Config.Timeout, func() { add(-1) }) // by then its next step is overdue too
		}
	}
}

// forShortRequest returns the client for a request with the usual limit.
func (c *Client) forShortRequest() *Client {
	c.spare.mu.Lock()
	defer c.spare.mu.Unlock()
	if c.spare.overdue <= 0 || c.Borrowed() {
		return c
	}
	if c.spare.client == nil {
		c.spare.client = &Client{Config: c.Config, Tasks: c.Tasks}
	}
	return c.spare.client
}
