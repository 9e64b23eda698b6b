// Package httpcall sends the requests of the stores that speak HTTP, and gives each failure
// one of the errors of package driver.
package httpcall

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// silence is how long a request must have waited before its connection counts as dead. It is
// less than the time limit of a renewal at the shortest TTL.
const silence = 250 * time.Millisecond

// A Doer sends requests, as *http.Client does.
type Doer interface {
	Do(*http.Request) (*http.Response, error)
}

// A Client sends requests to one server. It is safe for concurrent use.
type Client struct {
	transports transports
	settings   Settings
	own        bool // see Own
}

// New returns a client that sends through d. If that is an *http.Client, it uses a copy that
// follows no redirects, because they can turn a write into a read that succeeds.
func New(d Doer, s Settings) *Client {
	return &Client{transports: transports{doers: []Doer{withoutRedirects(d)}, patient: map[net.Conn]*patientConn{}}, settings: s}
}

// Own is like [New] for a result of [NewTransport], which nothing else may use.
func Own(t *http.Transport, s Settings) *Client {
	c := New(&http.Client{Transport: t}, s)
	c.own = true
	c.transports.doers = append(c.transports.doers, withoutRedirects(&http.Client{Transport: t.Clone()}))
	return c
}

func withoutRedirects(d Doer) Doer {
	if original, ok := d.(*http.Client); ok {
		c := *original
		c.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
		d = &c
	}
	return d
}

// Do is [Client.Stream] followed by [Read].
func (c *Client) Do(req *http.Request, limit int64) (*Reply, error) {
	resp, err := c.Stream(req)
	if err != nil {
		return nil, err
	}
	return Read(resp, limit)
}

// Stream sends a request and returns the response, whatever its status. The caller closes the
// body. An error wraps driver.ErrUnavailable if the server cannot have seen the request, and
// otherwise driver.ErrUnknown. It also wraps the error of a context that is done.
func (c *Client) Stream(req *http.Request) (*http.Response, error) {
	ctx := req.Context()
	if err := ctx.Err(); err != nil {
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	var dialed atomic.Bool // stays false with a transport that reports nothing
	var conn atomic.Pointer[httptrace.GotConnInfo]
	start, patient := time.Now(), lockerr.IsPatient(ctx)
	transport, replies := c.transports.pick(patient)
	count := func(info *httptrace.GotConnInfo, n int) {
		if patient && info != nil {
			c.transports.addPatient(info.Conn, n)
		}
	}
	var connecting atomic.Bool
	resp, err := c.transports.doers[transport].Do(req.WithContext(httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GetConn:      func(string) { dialed.Store(true) },
		DNSStart:     func(httptrace.DNSStartInfo) { connecting.Store(true) },
		ConnectStart: func(string, string) { connecting.Store(true) },
		GotConn: func(info httptrace.GotConnInfo) {
			count(&info, 1)
			count(conn.Swap(&info), -1)
		},
	})))
	used := conn.Load()
	if err == nil {
		c.transports.replied(transport, cmp.Or(used, new(httptrace.GotConnInfo)).Conn)
	}
	if count(used, -1); err == nil {
		return resp, nil
	}
	if withURL, ok := errors.AsType[*url.Error](err); ok {
		err = withURL.Err
	}
	if remedy := c.settings.tlsRemedy(err); remedy != "" {
		return nil, fmt.Errorf("%w: %w; %s", driver.ErrUnavailable, err, remedy)
	}
	if ctx.Err() != nil {
		err = ctx.Err() // net/http returns the context's cause instead
	}
	if used == nil && dialed.Load() {
		if !c.own && !connecting.Load() && errors.Is(err, context.DeadlineExceeded) {
			err = fmt.Errorf("the HTTP client's pool gave no connection: %w; if MaxConnsPerHost limits it, give Holdfast a client of its own", err)
		}
		return nil, fmt.Errorf("%w: %w", driver.ErrUnavailable, err)
	}
	if waited := time.Since(start); used != nil && (waited >= silence || errors.Is(err, context.DeadlineExceeded)) {
		c.leave(req, used.Conn, transport, replies, waited)
	}
	if used != nil && used.Reused && ctx.Err() == nil {
		err = lockerr.Matching(err, ErrReused)
	}
	return nil, fmt.Errorf("%w: %w", driver.ErrUnknown, err)
}

// ErrReused is matched, with driver.ErrUnknown, if a connection failed that had served another
// request. The server has probably closed it in between.
var ErrReused = errors.New("the connection was reused")

// CloseIdle closes the connections that are not in use.
func (c *Client) CloseIdle() {
	for _, d := range c.transports.doers {
		closeIdle(d)
	}
}

func closeIdle(d Doer) {
	if d, ok := d.(interface{ CloseIdleConnections() }); ok {
		d.CloseIdleConnections()
	}
}

// ErrTooLarge is wrapped, with driver.ErrUnknown, if a successful reply exceeds its limit.
var ErrTooLarge = errors.New("the reply is too large")

// Read reads up to limit bytes of a response, and closes it. A failure with a longer body is
// shortened. One that was cut off is an error, because only its body says what a 404 means.
func Read(resp *http.Response, limit int64) (*Reply, error) {
	defer resp.Body.Close()
	body, err := io.ReadAll(io.LimitReader(resp.Body, limit+1))
	if int64(len(body)) > limit {
		body, err = body[:limit], ErrTooLarge
	} else if err != nil && resp.Request != nil && resp.Request.Context().Err() != nil {
		err = resp.Request.Context().Err()
	}
	r := &Reply{Status: resp.StatusCode, Header: resp.Header, Body: body}
	if err != nil && (r.OK() || err != ErrTooLarge) {
		return nil, fmt.Errorf("%w: %w", driver.ErrUnknown, err)
	}
	r.Date, _ = http.ParseTime(resp.Header.Get("Date"))
	return r, nil
}
