package promises

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/test/testutil/kvmem"
)

// backends resemble Kubernetes, MongoDB and S3.
var backends = map[string]func() *kvmem.Server{
	"watched": kvmem.Watched,
	"exact":   kvmem.Exact,
	"polled": func() *kvmem.Server {
		server := kvmem.Polled()
		server.Amazon, server.Recreates = true, true
		return server
	},
}

func TestInVirtualTime(t *testing.T) {
	sites := map[string]func(*site){"memory": inMemory}
	for name, backend := range backends {
		sites[name] = func(s *site) { onBackend(s, backend()) }
	}
	for name, prepare := range sites {
		for _, sc := range scenarios {
			t.Run(name+"/"+sc.name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := &site{T: t}
					prepare(s)
					sc.run(s)
				})
			})
		}
	}
}

func inMemory(s *site) {
	server := memstore.NewServer()
	s.open = func() (*holdfast.Client, error) { return memstore.New(server, nil) }
	s.pause = time.Sleep // The store cannot stop apart from its clients.
}

func onBackend(s *site, server *kvmem.Server) {
	var all []*kvmem.Link
	s.linked = func() (opener, link) {
		l := server.Link(2 * time.Millisecond)
		all = append(all, l)
		return func() (*holdfast.Client, error) { return holdfast.New(kvstore.New(l.Backend(), nil), nil) }, virtualLink{l}
	}
	s.open, _ = s.linked()
	s.erase = func() { eraseBackend(server) }
	s.pause = func(d time.Duration) { silence(d, all...) }
	s.refusing = func() (opener, func(time.Duration)) { return s.open, server.Throttle }
}

func eraseBackend(server *kvmem.Server) {
	for _, key := range server.Keys() {
		for server.Replace(server.Item(key), nil) != nil {
		}
	}
}

func silence(d time.Duration, links ...*kvmem.Link) {
	for _, l := range links {
		l.Cut.Store(true)
		defer l.Cut.Store(false)
	}
	time.Sleep(d)
}

type virtualLink struct{ *kvmem.Link }

func (l virtualLink) delay(d time.Duration)   { l.Latency.Store(int64(d)) }
func (l virtualLink) silence(d time.Duration) { silence(d, l.Link) }
func (l virtualLink) connections() int        { return int(l.OpenWatches.Load()) }

// forget loses the first round of renewals, each of which would meet a dead connection.
func (l virtualLink) forget() { l.silence(defaultTTL / 3) }
