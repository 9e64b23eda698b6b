package stores

import (
	"context"
	"net/url"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A Deployment is an empty store whose servers belong to one test.
type Deployment struct {
	Store   Store
	URL     string   // empty if the store is InMemory
	Servers []Server // those that have the data; the URL names them unless they are Discovered
	CAFile  string   // with Options.TLS, the file by which clients verify the servers

	Ensemble  *Ensemble          // of a replicated store that is Elected
	Replicate func() Replication // of a replicated store that is Promoted
	Nodes     []*memstore.Server // of a quorum in memory

	// Tickets counts the waiters for a name to which a release can grant the lock. It is nil if
	// Holder.Waiters tells.
	Tickets func(name string) int

	// Delete removes a Holding.Key with the server's own tools. It is nil if a release does the same.
	Delete func(tb testing.TB, key string)

	// Subscribers counts the connections that listen for the release of a name. It may be nil.
	Subscribers func(name string) int

	options Options
	another func(testing.TB) string  // nil if the servers have room for only one store
	group   interface{ WaitReady() } // the sentinels or the cluster of Redis
	virtual *virtualServer
}

// A Server is a process of a deployment.
type Server interface {
	Addr() string
	Kill()
	Stop()
	Restart()
	Freeze()
	Thaw()
}

type urlServer interface {
	Server
	URL(testing.TB) string
	CAFile() string
}

func oneServer(tb testing.TB, s urlServer) Deployment {
	return Deployment{URL: s.URL(tb), Servers: []Server{s}, CAFile: s.CAFile(), another: s.URL}
}

func asServers[S Server](list []S) (servers []Server) {
	for _, s := range list {
		servers = append(servers, s)
	}
	return servers
}

// Open returns a new client, as holdfast.Open does.
func (d Deployment) Open(ctx context.Context, o *holdfast.Options) (*holdfast.Client, error) {
	if d.virtual != nil {
		return holdfast.New(d.virtual.store(), o)
	}
	return holdfast.Open(ctx, d.URL, o)
}

// Client returns a new client, which is closed when the test ends.
func (d Deployment) Client(tb testing.TB, o *holdfast.Options) *holdfast.Client {
	tb.Helper()
	c, err := d.Open(tb.Context(), o)
	servertest.Check(tb, err)
	tb.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Second)
		defer cancel()
		_ = c.Close(ctx) // A test may leave lost leases.
	})
	return c
}

// NewStore returns a store without a client. The caller closes it, which ends its connections.
func (d Deployment) NewStore(tb testing.TB) driver.Store {
	tb.Helper()
	// The packages' NewStore functions would lack the dialers and pools that a URL gets. A client
	// that has sent no request has no goroutines, so it can give up its store.
	c, err := d.Open(context.Background(), &holdfast.Options{NoPing: true})
	servertest.Check(tb, err)
	field := reflect.ValueOf(c).Elem().FieldByName("store")
	return reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem().Interface().(driver.Store)
}

// Profile returns what the store declares about itself.
func (d Deployment) Profile(tb testing.TB) driver.Profile {
	tb.Helper()
	s := d.NewStore(tb)
	defer s.Close(context.Background())
	return s.Profile()
}

// MutexOnly reports whether the store lacks read-write locks, so that tests of all kinds use only mutexes.
func (d Deployment) MutexOnly(tb testing.TB) bool { return !d.Profile(tb).Supports(driver.Read) }

func (d Deployment) initialize(tb testing.TB, o *holdfast.InitOptions) {
	c, err := d.Open(tb.Context(), &holdfast.Options{NoPing: true})
	servertest.Check(tb, err)
	defer c.Close(tb.Context())
	servertest.Check(tb, c.Init(tb.Context(), o))
}

// WithParam adds a text such as "name=value" to the query of a URL.
func WithParam(url, param string) string {
	if strings.Contains(url, "?") {
		return url + "&" + param
	}
	return url + "?" + param
}

// WithParam returns the deployment with one more parameter in its URL.
func (d Deployment) WithParam(param string) Deployment {
	return d.rewritten(func(url string) string { return WithParam(url, param) })
}

// Via returns the deployment with a URL that has addr in the place of the first server.
func (d Deployment) Via(addr string) Deployment {
	return d.rewritten(strings.NewReplacer(d.Servers[0].Addr(), addr).Replace)
}

// At returns the deployment with a URL whose only host is s.
func (d Deployment) At(tb testing.TB, s Server) Deployment {
	return d.rewritten(func(url string) string { return servertest.WithAddr(tb, url, s.Addr()) })
}

func (d Deployment) rewritten(rewrite func(url string) string) Deployment {
	d.URL = rewrite(d.URL)
	if another := d.another; another != nil {
		d.another = func(tb testing.TB) string { return rewrite(another(tb)) }
	}
	return d
}

func parse(tb testing.TB, d Deployment) *url.URL {
	u, err := url.Parse(d.URL)
	servertest.Check(tb, err)
	return u
}

func errorOf[T any](_ T, err error) error { return err }
