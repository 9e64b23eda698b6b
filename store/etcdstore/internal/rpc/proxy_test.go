package rpc

import (
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/dnstest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestProxy(t *testing.T) {
	t.Parallel()
	server := etcdtest.Shared(t).Addr()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "inside.test:2379" || r.Header.Get("Proxy-Authorization") != "Basic YXBwOnNlY3JldA==" {
			w.WriteHeader(http.StatusForbidden)
			return
		}
		client, _, _ := http.NewResponseController(w).Hijack()
		defer client.Close()
		if target, err := net.Dial("tcp", server); err == nil {
			defer target.Close()
			io.WriteString(client, "HTTP/1.1 200 OK\r\n\r\n")
			go io.Copy(client, target)
			io.Copy(target, client)
		}
	}))
	defer proxy.Close()
	working, dead, silent := proxy.Listener.Addr().String(), servertest.Addr(t), servertest.NewLink(t, server)
	silent.DropRequests()
	exempt, _ := dnstest.Host(t, server, server)
	for _, c := range []struct{ host, proxy, want string }{
		{"inside.test:2379", working, ""},
		{exempt, dead, ""},
		{"other.test:2379", working, "403 Forbidden"},
		{"inside.test:2379", dead, "connection refused"},
		{"inside.test:2379", silent.Addr(), "no reply"},
	} {
		client, err := Dial(Config{Addrs: []string{c.host}, RequestTimeout: testutil.Timeout, Proxy: func(r *http.Request) (*url.URL, error) {
			if r.URL.Host == exempt {
				return nil, nil
			}
			return url.Parse("http://app:secret@" + c.proxy)
		}})
		servertest.Check(t, err)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() {
			_, err := client.Range(ctx, &pb.RangeRequest{Key: []byte("k")})
			done <- err
		}()
		if c.proxy == silent.Addr() {
			silent.WaitRequest(t, "CONNECT")
			cancel()
		}
		err = testutil.Receive(t, "the result of Range", done)
		cancel()
		client.Close()
		if c.want == "" || err == nil {
			if (c.want == "") != (err == nil) {
				t.Errorf("%v: got %v", c, err)
			}
			continue
		}
		for text, want := range map[string]bool{c.want: true, "proxy " + c.proxy: true, "NO_PROXY": true, "etcd": false, "tls": false, "secret": false} {
			if strings.Contains(err.Error(), text) != want {
				t.Errorf("%v: got %q; has %q: %v", c, err, text, !want)
			}
		}
	}
}
