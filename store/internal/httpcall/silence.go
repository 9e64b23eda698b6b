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

// transports has a client's main transport and its spare.
type transports struct {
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
func (ts *transports) addPatient(conn net.Conn, n int) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	p := cmp.Or(ts.patient[conn], new(patientConn))
	if p.requests += n; p.requests > 0 {
		ts.patient[conn] = p
	} else if delete(ts.patient, conn); p.unwanted {
		ts.closeLocked(conn)
	}
}

func (ts *transports) hasPatient(conn net.Conn) bool {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	return ts.patient[conn] != nil
}

func (ts *transports) closeLocked(conn net.Conn) {
	if p := ts.patient[conn]; p != nil {
		p.unwanted = true
	} else {
		conn.(*tls.Conn).NetConn().Close()
	}
}

// pick returns the transport for a request, and the number of replies so far.
func (ts *transports) pick(patient bool) (transport int, replies uint64) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.silent != nil && !patient {
		return 1 - ts.main, ts.replies
	}
	return ts.main, ts.replies
}

func (ts *transports) replied(transport int, conn net.Conn) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if p := ts.patient[conn]; p != nil {
		p.unwanted = false
	}
	if ts.silent != nil && transport != ts.main {
		ts.closeLocked(ts.silent)
	}
	ts.main, ts.silent = transport, nil
	ts.replies++
}

// noReply records that a request on conn has ended in silence. It reports whether the caller must
// dispose of conn. Other requests share it, so it stays if any got a reply.
func (ts *transports) noReply(transport int, conn net.Conn, replies uint64) (dispose bool) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if ts.replies == replies && transport == ts.main && len(ts.doers) > 1 {
		if ts.silent == nil { // A connection that an earlier stall has left there may have died with this one.
			closeIdle(ts.doers[1-transport])
		}
		ts.silent = conn
		return false
	}
	return ts.replies == replies
}

// leave keeps later requests from a connection on which req has timed out after the given time.
func (c *Client) leave(req *http.Request, conn net.Conn, transport int, replies uint64, waited time.Duration) {
	t, ok := conn.(*tls.Conn)
	switch {
	case !ok || t.ConnectionState().NegotiatedProtocol != "h2" || waited < silence && !c.transports.hasPatient(conn):
		c.CloseIdle() // Whatever dropped this connection has probably dropped the idle ones too.
	case !c.transports.noReply(transport, conn, replies):
	case c.transports.hasPatient(conn):
		c.retire(transport, req)
	default:
		t.NetConn().Close()
	}
}

// retire makes a transport open another connection, without ending the requests on the
// present one. A request with Close does that as soon as it is sent.
func (c *Client) retire(transport int, failed *http.Request) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{WroteHeaders: cancel})
	req := &http.Request{Method: http.MethodHead, URL: failed.URL, Header: http.Header{}, Close: true}
	if resp, err := c.transports.doers[transport].Do(req.WithContext(ctx)); err == nil {
		resp.Body.Close()
	}
}
