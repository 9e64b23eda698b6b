//go:build soak

package browser

import (
	"context"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"runtime"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/memstore"
)

// A site is a console on a memory store, mounted below a prefix.
type site struct {
	t       *testing.T
	store   *memstore.Server
	network *drivertest.Faulty // between the console and the store
	offline atomic.Bool        // the server drops each request
	url     string             // ends with a slash
	token   string
}

func newSite(t *testing.T, prepare ...func(*site)) *site {
	s := &site{t: t, store: memstore.NewServer(), token: console.NewToken()}
	s.network = drivertest.NewFaulty(s.store.Store())
	for _, f := range prepare {
		f(s)
	}
	c, err := console.New(s.open(carelessStore{s.network}, ""), &console.Options{
		Token: s.token, AllowRevoke: true, Refresh: 200 * time.Millisecond,
		Store: "redis://locks.example.com:6379", Logger: slog.New(slog.DiscardHandler),
	})
	servertest.Check(t, err)
	t.Cleanup(c.Close)
	mux := http.NewServeMux()
	mux.Handle("/ops/locks/", http.StripPrefix("/ops/locks", c))
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.offline.Load() {
			panic(http.ErrAbortHandler)
		}
		mux.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	s.url = server.URL + "/ops/locks/"
	return s
}

func (s *site) loginLink() string { return s.url + console.LoginPath(s.token) }

func (s *site) open(store driver.Store, label string) *holdfast.Client {
	c, err := holdfast.New(store, &holdfast.Options{Label: label})
	servertest.Check(s.t, err)
	s.t.Cleanup(func() {
		ctx, cancel := context.WithCancel(context.Background())
		cancel() // do not wait for the leases
		_ = c.Close(ctx)
	})
	return c
}

// client returns a client that appears to run in the given process.
func (s *site) client(label, host string, pid int) *holdfast.Client {
	return s.open(remoteStore{drivertest.NewFaulty(s.store.Store()), host, pid}, label)
}

// keep takes the results of an acquisition, and holds the lock until the test ends.
func (s *site) keep(lease *holdfast.Lease, err error) *holdfast.Lease {
	s.t.Helper()
	servertest.Check(s.t, err)
	s.t.Cleanup(func() { runtime.KeepAlive(lease) })
	return lease
}

type remoteStore struct {
	*drivertest.Faulty
	host string
	pid  int
}

func (s remoteStore) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	info.Host, info.PID = s.host, s.pid
	s.Faulty.Attach(info, notify)
}

// A carelessStore has findings of each severity.
type carelessStore struct{ *drivertest.Faulty }

func (carelessStore) Diagnose(context.Context) ([]driver.Finding, error) {
	return []driver.Finding{
		{
			Check: "eviction", Severity: driver.Critical, Found: "maxmemory-policy is allkeys-lru",
			Risk: "Redis may evict a held lock when its memory is full.", Remedy: "Turn eviction off.",
			Settings: []driver.Setting{{Where: "redis.conf", Line: "maxmemory-policy noeviction"}},
		},
		{Check: "persistence", Severity: driver.Warning, Node: "locks.example.com:6379", Found: "appendonly is off", Risk: "A restart loses all locks."},
		{Check: "replication", Severity: driver.Unchecked, Found: "the user may not run INFO"},
	}, nil
}
