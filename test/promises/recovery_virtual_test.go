package promises

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/memstore"
	"github.com/holdfast-go/holdfast/test/testutil/kvmem"
)

// A virtualServer has faults that begin now and last for the given time.
type virtualServer struct {
	store                     func() driver.Store
	stall, refuse, disconnect func(time.Duration)
	erase                     func()
}

func TestRecoveryInVirtualTime(t *testing.T) {
	servers := map[string]func() virtualServer{"memory": faultyMemory}
	for name, backend := range backends {
		servers[name] = func() virtualServer { return faultyBackend(backend()) }
	}
	during := func(fault func(time.Duration), d time.Duration) { fault(d); time.Sleep(d) }
	for store, start := range servers {
		for name, fault := range map[string]func(virtualServer){
			stall:        func(s virtualServer) { during(s.stall, shortOutage) },
			longStall:    func(s virtualServer) { during(s.stall, longOutage) },
			cut:          func(s virtualServer) { during(s.disconnect, 50*time.Millisecond) },
			refusal:      func(s virtualServer) { during(s.refuse, shortOutage) },
			restart:      func(s virtualServer) { during(s.disconnect, longOutage) },
			emptyRestart: func(s virtualServer) { s.disconnect(shortOutage); s.erase(); time.Sleep(shortOutage) },
		} {
			t.Run(store+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					s := start()
					t.Log(everyClientRecovers(&site{T: t}, trial{
						open:  func(o *holdfast.Options) (*holdfast.Client, error) { return holdfast.New(s.store(), o) },
						fault: func() { fault(s) }, loses: name == emptyRestart, racing: store == "memory", scarce: store != "memory",
					}))
				})
			})
		}
	}
}

func faultyMemory() virtualServer {
	server := memstore.NewServer()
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
	return virtualServer{
		store: func() driver.Store {
			links = append(links, drivertest.NewFaulty(server.Store()))
			return links[len(links)-1]
		},
		stall:      fault((*drivertest.Faulty).Freeze, (*drivertest.Faulty).Thaw),
		refuse:     fail(fmt.Errorf("%w %w", driver.ErrRefused, driver.ErrTemporary)),
		disconnect: fail(driver.ErrUnknown),
		erase:      server.Forget,
	}
}

func faultyBackend(server *kvmem.Server) virtualServer {
	return virtualServer{
		store: func() driver.Store { return kvstore.New(server.Link(2*time.Millisecond).Backend(), nil) },
		stall: server.Stall, refuse: server.Throttle, disconnect: server.Disconnect,
		erase: func() { eraseBackend(server) },
	}
}
