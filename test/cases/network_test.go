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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// eachNetwork is eachStore for a case about the network of a client, a: that of
// every client loses whole calls of its store, and in Redis also a wire is cut.
func eachNetwork(t *testing.T, f func(w *world, a *client)) {
	t.Helper()
	eachStore(t, func(w *world) { f(w, w.client()) })
	inRedis(t, "wire", func(w *world) { f(w, w.linked()) })
}

// linked returns a client whose only way to Redis is a link.
func (w *world) linked() *client {
	w.Helper()
	link := redistest.NewLink(w, w.redis.addr)
	c := w.over(w.dial(w.redis, link.Addr()), &holdfast.Options{Timeout: 10 * time.Second}) // to greet on a busy machine
	c.link = link
	w.Cleanup(link.Heal)
	return c.greet()
}

// cut refuses what the client sends.
func (c *client) cut() {
	if c.link == nil {
		c.net.Partition(driver.ErrUnavailable)
		return
	}
	c.link.Refuse()
	c.link.Reset()
}

// silence loses all that the client sends and is sent, of which it is not told.
func (c *client) silence() {
	if c.link == nil {
		c.net.Partition(nil)
		return
	}
	c.link.DropRequests()
	c.link.DropReplies()
}

// heal ends both.
func (c *client) heal() {
	c.net.Heal()
	if c.link != nil {
		c.link.Heal()
	}
}

// losesReply calls f, whose first request about name, which is of this method,
// is executed; its answer is lost with the connection.
func (c *client) losesReply(m drivertest.Method, name string, f func()) {
	c.w.Helper()
	if c.link == nil {
		c.net.Next(m, drivertest.Fault{LoseReply: true, Err: driver.ErrUnknown})
		f()
		return
	}
	key := c.w.redis.key(name)
	c.link.Record()
	c.link.DropReplies(key)
	done := make(chan struct{})
	go func() {
		defer close(done)
		f()
	}()
	c.link.WaitReply(c.w, key)
	c.link.Heal()
	<-done
}

// front answers, as proxies of services do, for a server at addr. For each
// connection tampering returns what becomes of the requests and of the replies.
func (w *world) front(addr string, tampering func() (requests, replies tamper)) string {
	w.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		w.Fatal(err)
	}
	var mu sync.Mutex // guards conns
	conns := []io.Closer{listener}
	var all sync.WaitGroup
	w.Cleanup(func() {
		mu.Lock()
		for _, c := range conns {
			_ = c.Close()
		}
		mu.Unlock()
		all.Wait()
	})
	all.Go(func() {
		for {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", addr)
			if err != nil {
				_ = client.Close() // it sees that there is no server
				continue
			}
			mu.Lock()
			conns = append(conns, client, server)
			mu.Unlock()
			requests, replies := tampering()
			all.Go(func() {
				_, _ = io.Copy(tampered{server, requests}, client)
				_ = server.Close()
			})
			all.Go(func() {
				_, _ = io.Copy(tampered{client, replies}, server)
				_ = client.Close()
			})
		}
	})
	return listener.Addr().String()
}

// tamper changes what is said, a request or a reply at a time if it is short.
// Nothing ends the connection.
type tamper func(said []byte) []byte

type tampered struct {
	io.Writer
	tamper tamper
}

func (t tampered) Write(p []byte) (int, error) {
	said := t.tamper(p)
	if said == nil {
		return 0, errors.New("the connection ends here")
	}
	_, err := t.Writer.Write(said)
	return len(p), err
}
