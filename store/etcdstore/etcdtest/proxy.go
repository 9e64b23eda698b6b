package etcdtest

import (
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httputil"
	"net/url"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A peerProxy forwards the requests of a server's peers to it. All peers must use the
// same address, so the proxy tells them apart by an HTTP header.
type peerProxy struct {
	public, target *url.URL
	all            []*peerProxy
	forward        *httputil.ReverseProxy
	isolated       atomic.Bool
}

func newProxies(tb testing.TB, n int) []*peerProxy {
	all := make([]*peerProxy, n)
	freeURL := func() *url.URL { return &url.URL{Scheme: "http", Host: servertest.Addr(tb)} }
	for i := range all {
		all[i] = &peerProxy{public: freeURL(), target: freeURL(), all: all}
	}
	return all
}

func (p *peerProxy) start(tb testing.TB) {
	p.forward = httputil.NewSingleHostReverseProxy(p.target)
	p.forward.Transport = &http.Transport{DisableKeepAlives: true}
	p.forward.ErrorLog = log.New(io.Discard, "", 0)
	p.forward.ErrorHandler = func(http.ResponseWriter, *http.Request, error) { panic(http.ErrAbortHandler) }
	l, err := net.Listen("tcp", p.public.Host)
	servertest.Check(tb, err)
	server := &http.Server{Handler: p}
	var wg sync.WaitGroup
	wg.Go(func() { _ = server.Serve(l) })
	tb.Cleanup(func() {
		server.Close()
		wg.Wait()
	})
}

func (p *peerProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	from := slices.IndexFunc(p.all, func(q *peerProxy) bool { return q.public.String() == r.Header.Get("X-PeerURLs") })
	cut := func() bool { return p.isolated.Load() || from >= 0 && p.all[from].isolated.Load() }
	if cut() {
		panic(http.ErrAbortHandler)
	}
	p.forward.ServeHTTP(streamWriter{w, cut}, r)
}

// A streamWriter ends a response, which can be an endless stream of Raft messages, once
// either side is isolated.
type streamWriter struct {
	http.ResponseWriter
	cut func() bool
}

func (w streamWriter) Write(b []byte) (int, error) {
	if w.cut() {
		return 0, errors.New("isolated")
	}
	return w.ResponseWriter.Write(b)
}

// Unwrap lets the proxy flush each message.
func (w streamWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }
