package stores

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// These backends of kvstore resemble Kubernetes, MongoDB and S3.
var (
	watched = backend("watched", 3*time.Second, 100*time.Millisecond, kvmem.Watched)
	exact   = backend("exact", time.Second, 100*time.Millisecond, kvmem.Exact)
	polled  = backend("polled", 5*time.Second, 1500*time.Millisecond, func() *kvmem.Server {
		server := kvmem.Polled()
		server.Amazon, server.Recreates = true, true
		return server
	})
)

func backend(name string, lateExpiry, jitter time.Duration, server func() *kvmem.Server) Store {
	return Store{
		Name: name, traits: InMemory | Conditional,
		Bounds: Bounds{DeadWaiter: 3 * time.Second, Listed: 30 * time.Second, LateExpiry: lateExpiry, Jitter: jitter, IdleGoroutines: 3, Slowdown: 10},
		Exempt: map[string]string{
			"B077LateAcquireAfterCancel/duplicate_after_cleanup": "a late acquire can block the name for one TTL",
			"B087UnusedNamesExpire":                              "a record stays for a day, in the heap that the case measures",
			"B177ForeignOwner":                                   textOwners,
		},

		start:  func(testing.TB, Options) Deployment { return Deployment{virtual: onBackend(server())} },
		erase:  func(_ testing.TB, d Deployment) { d.virtual.erase() },
		faults: virtualFaults(),
		lacks:  because(map[string][]Fault{"the backend has no replicas and no accounts": ofRealServers}),
	}
}

func onBackend(server *kvmem.Server) *virtualServer {
	v := &virtualServer{stall: server.Stall, refuse: server.Throttle, disconnect: server.Disconnect}
	var links []*kvmem.Link
	v.link = func() (func() driver.Store, Link) {
		l := server.Link(2 * time.Millisecond)
		links = append(links, l)
		return func() driver.Store { return kvstore.New(l.Backend(), nil) }, virtualLink{l}
	}
	v.store, _ = v.link()
	v.pause = func(d time.Duration) { silence(d, links...) }
	v.erase = func() {
		for _, key := range server.Keys() {
			for server.Replace(server.Item(key), nil) != nil {
			}
		}
	}
	return v
}

func silence(d time.Duration, links ...*kvmem.Link) {
	for _, l := range links {
		l.Cut.Store(true)
		defer l.Cut.Store(false)
	}
	time.Sleep(d)
}

type virtualLink struct{ *kvmem.Link }

func (l virtualLink) Delay(d time.Duration)   { l.Latency.Store(int64(d)) }
func (l virtualLink) Silence(d time.Duration) { silence(d, l.Link) }
func (l virtualLink) Connections() int        { return int(l.OpenWatches.Load()) }

// Forget loses the first round of renewals, each of which would meet a dead connection.
func (l virtualLink) Forget() { l.Silence(10 * time.Second) }
