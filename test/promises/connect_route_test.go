//go:build unix

package promises

import (
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/dnstest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A route is a store, for the tests of how clients find a server that replies, and of what they
// report if there is none.
type route struct {
	*testing.T
	stores.Deployment
}

// eachRoute runs a scenario on the stores in the list. The gate takes only those that are quick to start.
func eachRoute(t *testing.T, list []stores.Store, f func(route)) {
	if !testutil.Soak {
		list = slices.DeleteFunc(list, func(s stores.Store) bool { return s.Name != "redis" && s.Name != "etcd" })
	}
	onServers(t, list, waiting, "", func(s *site) { f(route{s.T, s.Deployment}) })
}

func (r route) with(param string) route { return route{r.T, r.WithParam(param)} }
func (r route) via(hosts string) route  { return route{r.T, r.Via(hosts)} }

// An address stands for the same address of each server's name.
type address []*servertest.Link

func (a address) do(f func(*servertest.Link)) {
	for _, link := range a {
		f(link)
	}
}

func (a address) silence() { a.do(func(l *servertest.Link) { l.DropRequests() }) }
func (a address) refuse()  { a.do(func(l *servertest.Link) { l.Refuse(); l.Reset() }) }

// byName gives each server a name with n addresses. After keep, the names have only one of them.
func (r route) byName(n int) (named route, addresses []address, keep func(address)) {
	var hosts []string
	addresses = make([]address, n)
	for _, s := range r.Servers {
		host, links := dnstest.Host(r, slices.Repeat([]string{s.Addr()}, n)...)
		hosts, r.URL = append(hosts, host), strings.Replace(r.URL, s.Addr(), host, 1)
		for i, link := range links {
			addresses[i] = append(addresses[i], link)
		}
	}
	return r, addresses, func(a address) {
		for i, host := range hosts {
			dnstest.Set(host, a[i])
		}
	}
}

// options gives the gate a timeout that a busy machine meets. The soak checks that the default
// timeout is enough.
func (r route) options() *holdfast.Options {
	if testutil.Soak || strings.Contains(r.URL, "timeout=") {
		return nil
	}
	return &holdfast.Options{Timeout: testutil.Timeout}
}

func (r route) open() *holdfast.Client {
	r.Helper()
	return r.Client(r, r.options())
}

// wantFailure checks that Open fails, and that its error has one text and none of the others.
func (r route) wantFailure(want string, unwanted ...string) error {
	r.Helper()
	_, err := r.Open(r.Context(), r.options())
	has := func(text string) bool { return strings.Contains(err.Error(), text) }
	if err == nil || !has(want) || slices.ContainsFunc(unwanted, has) {
		r.Errorf("got %v, want an error with %q and without %q", err, want, unwanted)
	}
	return err
}

func lockNewName(t *testing.T, c *holdfast.Client) error {
	l, err := c.Mutex(servertest.Name(), nil).TryLock(t.Context())
	if err != nil {
		return err
	}
	return l.Unlock()
}
