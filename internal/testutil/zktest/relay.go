package zktest

import (
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// relayCallbacks returns an address that stands in for the election port of a server
// with a higher ID. A server connects there only to be called back, and it sends its own
// address, which would bypass the proxies. The relay sends the older form of that
// request, which has just the ID.
func relayCallbacks(tb testing.TB, id int, target string) string {
	return serve(tb, func(context.Context, net.Conn) {
		if out, err := net.Dial("tcp", target); err == nil {
			_ = binary.Write(out, binary.BigEndian, int64(id)) // the server asks again
			out.Close()
		}
	})
}

// relayFollowers returns an address that stands in for a quorum port, which opens only
// after the election. A follower retries a refused connection, but not one that a proxy
// has accepted, so the relay retries in its place.
func relayFollowers(tb testing.TB, target string) string {
	return serve(tb, func(ctx context.Context, in net.Conn) {
		out, err := net.Dial("tcp", target)
		for end := time.Now().Add(2 * time.Second); err != nil; out, err = net.Dial("tcp", target) {
			if ctx.Err() != nil || time.Now().After(end) {
				return
			}
			time.Sleep(10 * time.Millisecond)
		}
		forward := func(to, from net.Conn) {
			_, _ = io.Copy(to, from)
			to.Close()
		}
		var wg sync.WaitGroup
		wg.Go(func() { forward(in, out) })
		forward(out, in)
		wg.Wait()
	})
}

// serve handles the connections to a new address until the test ends.
func serve(tb testing.TB, handle func(context.Context, net.Conn)) string {
	l, err := net.Listen("tcp", servertest.Addr(tb))
	servertest.Check(tb, err)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	tb.Cleanup(func() {
		l.Close()
		cancel()
		wg.Wait()
	})
	wg.Go(func() {
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			wg.Go(func() {
				defer c.Close()
				defer context.AfterFunc(ctx, func() { c.Close() })()
				handle(ctx, c)
			})
		}
	})
	return l.Addr().String()
}
