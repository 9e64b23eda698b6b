//go:build soak && unix

package promises

import (
	"crypto/tls"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/k8stest"
	"github.com/holdfast-go/holdfast/test/testutil/s3test"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

// These proxies add a rule of a hosted or overloaded service to a real server.

func proxyTo(scheme string, d stores.Deployment) *httputil.ReverseProxy {
	p := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: scheme, Host: d.Servers[0].Addr()})
	p.Transport = &http.Transport{DisableKeepAlives: true}
	p.ErrorLog, p.FlushInterval = log.New(io.Discard, "", 0), -1
	return p
}

// serve returns the URL of d with h in the place of its server.
func serve(t *testing.T, d stores.Deployment, h http.Handler) string {
	s := httptest.NewUnstartedServer(h)
	s.Config.Protocols = new(http.Protocols)
	s.Config.Protocols.SetHTTP1(true)
	s.Config.Protocols.SetUnencryptedHTTP2(true)
	s.Start()
	t.Cleanup(func() { s.Config.Close() })
	return strings.NewReplacer("https:", "http:", d.Servers[0].Addr(), s.Listener.Addr().String()).Replace(d.URL)
}

// dateLikeAmazon rounds the date of a success up, and gives an error an old one.
func dateLikeAmazon(t *testing.T, d stores.Deployment) string {
	addr := d.Servers[0].Addr()
	return strings.Replace(d.URL, addr, s3test.LikeAmazon(t, addr, 0), 1)
}

func throttle(t *testing.T, d stores.Deployment, pass, refuse http.HandlerFunc) (string, func(bool)) {
	var on atomic.Bool
	return serve(t, d, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if on.Load() {
			refuse(w, r)
		} else {
			pass(w, r)
		}
	})), on.Store
}

func throttleS3(t *testing.T, d stores.Deployment) (string, func(bool)) {
	var refusals atomic.Int64
	return throttle(t, d, proxyTo("http", d).ServeHTTP, func(w http.ResponseWriter, _ *http.Request) {
		if refusals.Add(1)%2 == 0 {
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
		} else {
			http.Error(w, "<Error><Code>InternalError</Code></Error>", http.StatusInternalServerError)
		}
	})
}

func throttleKubernetes(t *testing.T, d stores.Deployment) (string, func(bool)) {
	p := proxyTo("https", d)
	p.Transport = &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	return throttle(t, d, func(w http.ResponseWriter, r *http.Request) {
		r.Header.Set("Authorization", "Bearer "+d.Servers[0].(*k8stest.Server).AdminToken())
		p.ServeHTTP(w, r)
	}, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Retry-After", "1")
		http.Error(w, "Too many requests, please try again later.", http.StatusTooManyRequests)
	})
}

func throttleEtcd(t *testing.T, d stores.Deployment) (string, func(bool)) {
	p, protocols := proxyTo("http", d), new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	p.Transport = &http.Transport{Protocols: protocols}
	return throttle(t, d, p.ServeHTTP, func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/grpc")
		w.Header().Set("Grpc-Status", "8")
		w.Header().Set("Grpc-Message", "etcdserver: too many requests")
	})
}
