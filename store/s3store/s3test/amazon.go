package s3test

import (
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"sync/atomic"
	"testing"
	"time"
)

// LikeAmazon returns the address of a proxy that adds the habits of Amazon S3 to the server at
// addr. It rounds the date of a success up, gives an error an old date, and demands a checksum
// as a bucket with Object Lock does. Unless failEvery is 0, one in so many requests gets a 500
// or a 503.
func LikeAmazon(tb testing.TB, addr string, failEvery int64) string {
	p := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: addr})
	p.Transport, p.ErrorLog = &http.Transport{DisableKeepAlives: true}, log.New(io.Discard, "", 0)
	p.ModifyResponse = func(r *http.Response) error {
		shift := time.Second
		if r.StatusCode >= http.StatusBadRequest {
			shift = -900 * time.Millisecond
		}
		r.Header.Set("Date", time.Now().Add(shift).UTC().Format(http.TimeFormat))
		return nil
	}
	var requests atomic.Int64
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch n := requests.Add(1); {
		case r.Method == http.MethodPut && r.Header.Get("Content-Md5") == "":
			http.Error(w, "<Error><Code>InvalidRequest</Code><Message>The write has no checksum</Message></Error>", http.StatusBadRequest)
		case failEvery == 0 || n%failEvery != 0:
			p.ServeHTTP(w, r)
		case n/failEvery%2 == 0:
			http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
		default:
			http.Error(w, "<Error><Code>InternalError</Code></Error>", http.StatusInternalServerError)
		}
	}))
	tb.Cleanup(func() { s.Config.Close() })
	return s.Listener.Addr().String()
}
