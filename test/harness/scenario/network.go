package scenario

import (
	"context"
	"runtime/pprof"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Linked returns the store as it is reached through a TCP proxy for each server.
func (e *Env) Linked() (stores.Deployment, Links) {
	e.Store.Need(e, stores.Network)
	pprof.SetGoroutineLabels(context.Background()) // Goroutines must not count those of the proxies.
	defer e.label()
	d := e.Deployment
	url, links := d.Link(e)
	d.URL = url
	return d, links
}

// Links are the proxies between some clients and a store.
type Links []*servertest.Link

// Each calls f for each link.
func (links Links) Each(f func(*servertest.Link)) {
	for _, l := range links {
		f(l)
	}
}

// LinkedClient returns a client whose faults affect TCP connections instead of calls of the store.
func (e *Env) LinkedClient() *Client {
	e.Helper()
	d, links := e.Linked()
	c := e.ClientFor(d.NewStore(e), &holdfast.Options{Timeout: 10 * time.Second}) // lets WarmUp succeed on a busy machine
	c.Links = links
	return c.WarmUp()
}

// Disconnect makes the client's requests fail immediately.
func (c *Client) Disconnect() {
	if c.Links == nil {
		c.Net.Partition(driver.ErrUnavailable)
	}
	c.Links.Each((*servertest.Link).Refuse)
	c.Links.Each((*servertest.Link).Reset)
}

// Blackhole silently drops the client's requests and replies.
func (c *Client) Blackhole() {
	if c.Links == nil {
		c.Net.Partition(nil)
	}
	c.Links.Each(func(l *servertest.Link) { l.DropRequests(); l.DropReplies() })
}

// Heal undoes Disconnect and Blackhole.
func (c *Client) Heal() {
	c.Net.Heal()
	c.Links.Each((*servertest.Link).Heal)
}

// WithLostReply calls f, whose first request must acquire or release name with method m. The
// store executes that request, but the connection breaks before the reply arrives.
func (c *Client) WithLostReply(m drivertest.Method, name string, f func()) {
	c.env.Helper()
	if c.Links == nil {
		c.Net.Next(m, drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown})
		f()
		return
	}
	held := c.env.Held(name)
	// Otherwise the dropped reply may be that of a ping on an idle connection, or of preparing a
	// statement at its second use, and the request itself is never sent.
	for range 3 {
		c.Cycle("warm-up "+c.ID(), 1)
	}
	c.Links.Each(func(l *servertest.Link) { l.DropReplies() })
	var call sync.WaitGroup
	defer call.Wait()
	defer c.Heal()
	call.Go(f)
	c.env.Eventually(time.Second, "the store executes the request", func() bool { return c.env.Held(name) != held })
	time.Sleep(200 * time.Millisecond) // The reply may be slower than the inspection.
}
