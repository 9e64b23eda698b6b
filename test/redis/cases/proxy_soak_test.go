//go:build soak && unix

package cases

import (
	"errors"
	"io"
	"net"
	"sync"
)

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
