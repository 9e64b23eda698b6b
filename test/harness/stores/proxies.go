package stores

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"
)

// These proxies add a rule of a hosted or overloaded service to a real server.

func proxyTo(scheme string, d Deployment) *httputil.ReverseProxy {
	p := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: scheme, Host: d.Servers[0].Addr()})
	p.Transport = &http.Transport{DisableKeepAlives: true}
	p.ErrorLog, p.FlushInterval = log.New(io.Discard, "", 0), -1
	return p
}

// serve returns the URL of d with h in the place of its server.
func serve(tb testing.TB, d Deployment, h http.Handler) string {
	s := httptest.NewUnstartedServer(h)
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetHTTP1(true)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	tb.Cleanup(func() { s.Config.Close() })
	return strings.NewReplacer("https:", "http:", d.Servers[0].Addr(), s.Listener.Addr().String()).Replace(d.URL)
}

func throttle(tb testing.TB, d Deployment, pass, refuse http.HandlerFunc) (string, func(bool)) {
	var on atomic.Bool
	return serve(tb, d, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if on.Load() {
			refuse(w, r)
		} else {
			pass(w, r)
		}
	})), on.Store
}
