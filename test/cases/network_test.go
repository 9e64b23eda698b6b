//go:build unix

package cases_test

import (
	"errors"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// eachNetwork is like eachStore for tests that break the network of client a. It
// adds a Redis variant in which faults affect TCP connections instead of store
// calls.
func eachNetwork(t *testing.T, f func(e *env, a *client)) {
	t.Helper()
	eachStore(t, func(e *env) { f(e, e.client()) })
	inRedis(t, "tcp", func(e *env) { f(e, e.linkedClient()) })
}

// linkedClient returns a client that reaches Redis through a redistest.Link.
func (e *env) linkedClient() *client {
	e.Helper()
	link := redistest.NewLink(e, e.redis.addr)
	c := e.clientFor(e.dial(e.redis, link.Addr()), &holdfast.Options{Timeout: 10 * time.Second}) // lets warmUp succeed on a busy machine
	c.link = link
	e.Cleanup(link.Heal)
	return c.warmUp()
}

// disconnect makes the client's requests fail immediately.
func (c *client) disconnect() {
	if c.link == nil {
		c.net.Partition(driver.ErrUnavailable)
		return
	}
	c.link.Refuse()
	c.link.Reset()
}

// blackhole silently drops the client's requests and replies.
func (c *client) blackhole() {
	if c.link == nil {
		c.net.Partition(nil)
		return
	}
	c.link.DropRequests()
	c.link.DropReplies()
}

// heal undoes disconnect and blackhole.
func (c *client) heal() {
	c.net.Heal()
	if c.link != nil {
		c.link.Heal()
	}
}

// withLostReply calls f, whose first request for name must use method m. The store
// executes that request, but the connection breaks before the reply arrives.
func (c *client) withLostReply(m drivertest.Method, name string, f func()) {
	c.env.Helper()
	if c.link == nil {
		c.net.Next(m, drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown})
		f()
		return
	}
	key := c.env.redis.key(name)
	c.link.ClearHistory()
	c.link.DropReplies(key)
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	c.link.WaitReply(c.env, key)
	c.link.Heal()
	<-done
}

// startProxy starts a TCP proxy to addr and returns the proxy's address. It calls
// newRewriters once per connection.
func (e *env) startProxy(addr string, newRewriters func() (requests, replies rewriter)) string {
	e.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		e.Fatal(err)
	}
	var mu sync.Mutex // guards conns
	conns := []io.Closer{listener}
	var wg sync.WaitGroup
	e.Cleanup(func() {
		mu.Lock()
		for _, c := range conns {
			_ = c.Close()
		}
		mu.Unlock()
		wg.Wait()
	})
	wg.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", addr)
			if err != nil {
				_ = client.Close() // the client sees the server as down
				continue
			}
			mu.Lock()
			conns = append(conns, client, server)
			mu.Unlock()
			requests, replies := newRewriters()
			wg.Go(func() {
				_, _ = io.Copy(rewritingWriter{server, requests}, client)
				_ = server.Close()
			})
			wg.Go(func() {
				_, _ = io.Copy(rewritingWriter{client, replies}, server)
				_ = client.Close()
			})
		}
	})
	return listener.Addr().String()
}

// A rewriter transforms one chunk of proxied data. A short request or reply arrives
// as a single chunk. Returning nil closes the connection.
type rewriter func(data []byte) []byte

type rewritingWriter struct {
	io.Writer
	rewrite rewriter
}

func (t rewritingWriter) Write(p []byte) (int, error) {
	data := t.rewrite(p)
	if data == nil {
		return 0, errors.New("connection closed by the rewriter")
	}
	_, err := t.Writer.Write(data)
	return len(p), err
}
