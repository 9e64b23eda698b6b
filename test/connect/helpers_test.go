//go:build unix

package connect

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net"
	"net/url"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/dnstest"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction(servertest.ProcessGoroutine))
}

// A starter returns the URL of one server.
type starter func(testing.TB) string

// plainStores gains the stores that are slow to start in the soak.
var plainStores = map[string]starter{
	"etcd":  func(tb testing.TB) string { return etcdtest.Shared(tb).URL(tb) },
	"redis": func(tb testing.TB) string { return redistest.Shared(tb).URL() },
}

// ensembles returns the plainStores whose URL can list several hosts.
func ensembles() map[string]starter {
	stores := maps.Clone(plainStores)
	// MongoDB's test URL asks for a direct connection, which allows one host.
	for _, name := range []string{"redis", "kubernetes", "s3", "mongodb"} {
		delete(stores, name)
	}
	return stores
}

func each(t *testing.T, stores map[string]starter, test func(t *testing.T, url string)) {
	t.Parallel()
	for name, start := range stores {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, start(t))
		})
	}
}

// addrOf returns the address of the server, which the stores over HTTP have in a parameter.
func addrOf(t *testing.T, raw string) string {
	u, err := url.Parse(raw)
	servertest.Check(t, err)
	if inner := cmp.Or(u.Query().Get("server"), u.Query().Get("endpoint")); inner != "" {
		return addrOf(t, inner)
	}
	return u.Host
}

// byName returns the URL with a name that has n addresses for its server.
func byName(t *testing.T, url string, n int) (string, []*servertest.Link) {
	var targets []string
	for range n {
		targets = append(targets, addrOf(t, url))
	}
	host, links := dnstest.Host(t, targets...)
	return strings.Replace(url, targets[0], host, 1), links
}

func withParam(url, param string) string {
	if strings.Contains(url, "?") {
		return url + "&" + param
	}
	return url + "?" + param
}

// defaultOptions gives the gate a timeout that a busy machine meets. The soak checks that the
// default timeout is enough.
func defaultOptions(url string) *holdfast.Options {
	if testutil.Soak || strings.Contains(url, "timeout=") {
		return nil
	}
	return &holdfast.Options{Timeout: testutil.Timeout}
}

func open(t *testing.T, url string, o *holdfast.Options) *holdfast.Client {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, cmp.Or(o, defaultOptions(url)))
	servertest.Check(t, err)
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		c.Close(ctx)
	})
	return c
}

func lockOnce(t *testing.T, c *holdfast.Client) error {
	l, err := c.Mutex(servertest.Name(), nil).TryLock(t.Context())
	if err != nil {
		return err
	}
	return l.Unlock()
}

// wantFailure checks that Open fails, and that its error has one text and none of the others.
func wantFailure(t *testing.T, url, want string, unwanted ...string) {
	t.Helper()
	_, err := holdfast.Open(t.Context(), url, defaultOptions(url))
	t.Log(err)
	if err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an error with %q", err, want)
	}
	for _, text := range unwanted {
		if strings.Contains(fmt.Sprint(err), text) {
			t.Errorf("got %v, want an error without %q", err, text)
		}
	}
}

// closingProxy returns the address of a TCP proxy that has no server.
func closingProxy(t *testing.T) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	servertest.Check(t, err)
	t.Cleanup(func() { l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			conn.Close()
		}
	}()
	return l.Addr().String()
}
