package mongotest

import (
	"bytes"
	"context"
	"io"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A peerProxy forwards the connections of a server's peers and clients, which must all use
// one address. With test commands enabled, a peer names its port in its first message.
type peerProxy struct {
	target   string
	all      []*peerProxy
	isolated atomic.Bool
}

func (p *peerProxy) start(tb testing.TB) (addr string) {
	l, err := net.Listen("tcp", servertest.Addr(tb))
	servertest.Check(tb, err)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() { p.forward(ctx, c) })
		}
	})
	tb.Cleanup(func() {
		l.Close()
		cancel()
		wg.Wait()
	})
	return l.Addr().String()
}

func (p *peerProxy) forward(ctx context.Context, client net.Conn) {
	server, err := net.Dial("tcp", p.target)
	if err != nil {
		client.Close()
		return
	}
	ctx, hangUp := context.WithCancel(ctx)
	context.AfterFunc(ctx, func() {
		client.Close()
		server.Close()
	})
	first := make([]byte, 4096)
	n, _ := client.Read(first) // The next read reports any error again.
	from := slices.IndexFunc(p.all, func(q *peerProxy) bool {
		return bytes.Contains(first, []byte(":"+servertest.Port(q.target)+"\x00"))
	})
	cut := func() bool {
		return from >= 0 && p.all[from] != p && (p.isolated.Load() || p.all[from].isolated.Load())
	}
	var wg sync.WaitGroup
	wg.Go(func() {
		_, _ = io.Copy(cutWriter{client, cut}, server)
		hangUp()
	})
	_, _ = io.Copy(cutWriter{server, cut}, io.MultiReader(bytes.NewReader(first[:n]), client))
	hangUp()
	wg.Wait()
}

// A cutWriter fails once either side is isolated.
type cutWriter struct {
	io.Writer
	cut func() bool
}

func (w cutWriter) Write(b []byte) (int, error) {
	if w.cut() {
		return 0, net.ErrClosed
	}
	return w.Writer.Write(b)
}
