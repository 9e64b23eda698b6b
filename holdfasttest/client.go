package holdfasttest

import (
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Client is a holdfast.Client with a simulated network. Pass the embedded client to
// the code under test.
type Client struct {
	*holdfast.Client
	net *drivertest.Faulty
}

// Partition silently drops all traffic between the client and the store until Heal is
// called. Requests get no reply. A fair call keeps its place in the queue for up to its
// TTL, and at most 30 seconds.
func (c *Client) Partition() { c.net.Partition(nil) }

// Heal ends a partition. Dropped messages are not delivered.
func (c *Client) Heal() { c.net.Heal() }

// Delay delays each later request by d on its way to the store; 0 removes the delay.
// The client gives up on a request after its Timeout. The store still runs it on
// arrival, unless it is an acquisition whose deadline has passed.
func (c *Client) Delay(d time.Duration) {
	if d <= 0 {
		c.net.Plan(nil)
		return
	}
	c.net.Plan(func(drivertest.Call) drivertest.Fault { return drivertest.Fault{Before: d} })
}
