package httpcall

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"net/http/httptrace"
	"sync"
	"time"
)

// HTTP/2 sends all requests on one connection, and keeps it after a timeout. If it is dead, it must
// be replaced. If the server is only slow, closing it would fail a renewal that still has time. So
// the client tries a spare transport, and closes the first connection once the spare has a reply.

// lanes has a client's transports.
type lanes struct {
	mu      sync.Mutex
	doers   []Doer   // the second is missing if the transport is the user's
	main    int      // the index of the one that has replied last
	silent  net.Conn // a connection of that one, if it has had no reply since a timeout
	replies uint64
}

// pick returns the transport for a request, and the number of replies so far.
func (l *lanes) pick(patient bool) (lane int, replies uint64) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.silent != nil && !patient {
		return 1 - l.main, l.replies
	}
	return l.main, l.replies
}

func (l *lanes) replied(lane int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.silent != nil && lane != l.main {
		l.silent.Close()
	}
	l.main, l.silent = lane, nil
	l.replies++
}

// noReply records that a request on conn has ended in silence. It reports whether the caller must
// dispose of conn. Other requests share it, so it stays if any got a reply.
func (l *lanes) noReply(lane int, conn net.Conn, replies uint64) (dispose bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.replies == replies && lane == l.main && len(l.doers) > 1 {
		l.silent = conn
		return false
	}
	return l.replies == replies
}

// leave keeps later requests from a connection on which req has timed out after the given time.
func (c *Client) leave(req *http.Request, conn net.Conn, lane int, replies uint64, waited time.Duration) {
	t, ok := conn.(*tls.Conn)
	switch {
	case !ok || t.ConnectionState().NegotiatedProtocol != "h2" || waited < silence:
		c.CloseIdle() // Whatever dropped this connection has probably dropped the idle ones too.
	case !c.lanes.noReply(lane, t.NetConn(), replies):
	case len(c.lanes.doers) == 1 && c.patient.Load() > 0:
		c.retire(req)
	default:
		t.NetConn().Close()
	}
}

// retire makes the user's transport open another connection, without ending the requests on the
// present one. A request with Close does that as soon as it is sent.
func (c *Client) retire(failed *http.Request) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: cancel})
	req := &http.Request{Method: http.MethodHead, URL: failed.URL, Header: http.Header{}, Close: true}
	if resp, err := c.lanes.doers[0].Do(req.WithContext(ctx)); err == nil {
		resp.Body.Close()
	}
}
