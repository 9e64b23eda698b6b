package rpc

import (
	"bufio"
	"cmp"
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"

	"github.com/holdfast-go/holdfast/store/internal/hosts"
)

// gRPC's own support for HTTPS_PROXY would apply NO_PROXY to addresses instead of names, and
// report the proxy's failures as the server's.

// proxyFailed starts the text of an error that a proxy has caused.
const proxyFailed = "the proxy "

// proxyFor returns the proxy for a host, or nil.
func (c *Client) proxyFor(host string) *url.URL {
	find := c.config.Proxy
	if find == nil {
		find = http.ProxyFromEnvironment
	}
	proxy, _ := find(&http.Request{URL: &url.URL{Scheme: "https", Host: host}}) // fails only for http
	return proxy
}

// proxyNote returns an addition for the text of a failure that a proxy may have caused.
func (c *Client) proxyNote() string {
	for _, host := range c.config.Addrs {
		if proxy := c.proxyFor(host); proxy != nil {
			return fmt.Sprintf("; requests go through the proxy %s from HTTPS_PROXY, %s", proxy.Host, bypassHint(host))
		}
	}
	return ""
}

func bypassHint(host string) string {
	return fmt.Sprintf("so check it or add %s to NO_PROXY", hosts.Server{Host: host}.Name())
}

// dialServer connects to s, directly or through a proxy.
func (c *Client) dialServer(ctx context.Context, s hosts.Server) (net.Conn, error) {
	proxy := c.proxyFor(s.Host)
	if proxy == nil {
		return new(net.Dialer).DialContext(ctx, "tcp", s.Addr)
	}
	conn, err := dialThrough(ctx, proxy, s.Host)
	if err != nil {
		return nil, fmt.Errorf("%s%s from HTTPS_PROXY gave no connection to %s (%v), %s", proxyFailed, proxy.Host, s.Host, err, bypassHint(s.Host))
	}
	return conn, nil
}

// dialThrough asks a proxy for a tunnel. Like gRPC, it ignores the proxy's scheme.
func dialThrough(ctx context.Context, proxy *url.URL, host string) (net.Conn, error) {
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", net.JoinHostPort(proxy.Hostname(), cmp.Or(proxy.Port(), "443")))
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	request := &http.Request{Method: http.MethodConnect, URL: &url.URL{Host: host}, Header: http.Header{}}
	if proxy.User != nil {
		password, _ := proxy.User.Password()
		request.Header.Set("Proxy-Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(proxy.User.Username()+":"+password)))
	}
	reader := bufio.NewReader(conn)
	var reply *http.Response
	if err = request.Write(conn); err == nil {
		reply, err = http.ReadResponse(reader, request)
	}
	switch {
	case ctx.Err() != nil:
		err = errors.New("no reply")
	case err != nil:
	case reply.StatusCode != http.StatusOK:
		err = fmt.Errorf("it replied %d %s", reply.StatusCode, http.StatusText(reply.StatusCode))
	case reader.Buffered() > 0:
		return bufferedConn{conn, reader}, nil
	default:
		return conn, nil
	}
	conn.Close()
	return nil, err
}

// A bufferedConn keeps the server's first bytes, if they came with the proxy's reply.
type bufferedConn struct {
	net.Conn
	reader *bufio.Reader
}

func (c bufferedConn) Read(p []byte) (int, error) { return c.reader.Read(p) }
