package httpcall

import (
	"cmp"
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
	patient map[net.Conn]*patientConn
}

// A patientConn carries requests of patient renewals, and is not closed before they end.
type patientConn struct {
	requests int
	unwanted bool
}

// addPatient counts such a request when it starts or ends.
func (l *lanes) addPatient(conn net.Conn, n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p := cmp.Or(l.patient[conn], new(patientConn))
	if p.requests += n; p.requests > 0 {
		l.patient[conn] = p
	} else if delete(l.patient, conn); p.unwanted {
		l.closeLocked(conn)
	}
}

func (l *lanes) hasPatient(conn net.Conn) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.patient[conn] != nil
}

func (l *lanes) closeLocked(conn net.Conn) {
	if p := l.patient[conn]; p != nil {
		p.unwanted = true
	} else {
		conn.(*tls.Conn).NetConn().Close()
	}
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

func (l *lanes) replied(lane int, conn net.Conn) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if p := l.patient[conn]; p != nil {
		p.unwanted = false
	}
	if l.silent != nil && lane != l.main {
		l.closeLocked(l.silent)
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
		if l.silent == nil { // A connection that an earlier stall has left there may have died with this one.
			closeIdle(l.doers[1-lane])
		}
		l.silent = conn
		return false
	}
	return l.replies == replies
}

// leave keeps later requests from a connection on which req has timed out after the given time.
func (c *Client) leave(req *http.Request, conn net.Conn, lane int, replies uint64, waited time.Duration) {
	t, ok := conn.(*tls.Conn)
	switch {
	case !ok || t.ConnectionState().NegotiatedProtocol != "h2" || waited < silence && !c.lanes.hasPatient(conn):
		c.CloseIdle() // Whatever dropped this connection has probably dropped the idle ones too.
	case !c.lanes.noReply(lane, conn, replies):
	case c.lanes.hasPatient(conn):
		c.retire(lane, req)
	default:
		t.NetConn().Close()
	}
}

// retire makes a transport open another connection, without ending the requests on the
// present one. A request with Close does that as soon as it is sent.
func (c *Client) retire(lane int, failed *http.Request) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: cancel})
	req := &http.Request{Method: http.MethodHead, URL: failed.URL, Header: http.Header{}, Close: true}
	if resp, err := c.lanes.doers[lane].Do(req.WithContext(ctx)); err == nil {
		resp.Body.Close()
	}
}
