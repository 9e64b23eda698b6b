package stores

import (
	"cmp"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/store/quorum"
)

var memory = Store{
	Name: "memory", traits: InMemory,
	Bounds: Bounds{DeadWaiter: time.Second, IdleGoroutines: 2, Fast: true},

	start: startMemory, faults: virtualFaults(),
	lacks: because(map[string][]Fault{
		"the store uses no network":                     {Network},
		"the store's locks last as long as its process": {Erasure},
		"the store never asks for a retry":              {Throttling},
		"the store has no server":                       ofRealServers,
	}),
}

var memoryQuorum = Store{
	Name: "quorum", traits: InMemory | Quorum,
	Bounds: Bounds{DeadWaiter: time.Second, Jitter: 49 * time.Millisecond, IdleGoroutines: 20},

	start: startMemoryQuorum, faults: virtualFaults(), lacks: memory.lacks,
}

func startMemory(_ testing.TB, o Options) Deployment {
	server := memstore.NewServer()
	return Deployment{virtual: inMemory(o, server.Store, server)}
}

func startMemoryQuorum(tb testing.TB, o Options) Deployment {
	const tenYears = 10 * 365 * 24 * time.Hour
	nodes := []*memstore.Server{memstore.NewServer(), memstore.NewServer(), memstore.NewServer()}
	store := func() driver.Store {
		voters := []driver.Store{nodes[0].Store(), nodes[1].Store(), nodes[2].Store()}
		s, err := quorum.NewStore(voters, &quorum.Options{MaxTTL: cmp.Or(o.MaxTTL, tenYears)})
		servertest.Check(tb, err)
		return s
	}
	return Deployment{Nodes: nodes, virtual: inMemory(o, store, nodes...)}
}

func inMemory(o Options, store func() driver.Store, servers ...*memstore.Server) *virtualServer {
	if !o.faulty {
		return &virtualServer{store: store, pause: time.Sleep} // The store cannot stop apart from its clients.
	}
	var links []*drivertest.Faulty
	fault := func(begin, end func(*drivertest.Faulty)) func(time.Duration) {
		return func(d time.Duration) {
			for _, l := range links {
				begin(l)
				time.AfterFunc(d, func() { end(l) })
			}
		}
	}
	fail := func(err error) func(time.Duration) {
		return fault(func(l *drivertest.Faulty) { l.Partition(err) }, (*drivertest.Faulty).Heal)
	}
	return &virtualServer{
		store: func() driver.Store {
			link := drivertest.NewFaulty(store())
			links = append(links, link)
			return link
		},
		stall:      fault((*drivertest.Faulty).Freeze, (*drivertest.Faulty).Thaw),
		refuse:     fail(fmt.Errorf("%w %w", driver.ErrRefused, driver.ErrTemporary)),
		disconnect: fail(driver.ErrUnknown),
		erase: func() {
			for _, s := range servers {
				s.Forget()
			}
		},
	}
}
