//go:build soak && unix

package promises

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

// An ensemble has the timeouts that its servers have by default.
type ensemble struct {
	name  string
	start func(*testing.T) (url string, leader stores.Server)

	// tooSlow lists the faults from which the servers recover too late for the default TTL. Locks
	// then get the TTL that the doctor advises.
	tooSlow []string
}

var ensembles = []ensemble{
	{name: "sentinel", tooSlow: []string{"killed", "frozen"}, start: func(t *testing.T) (string, stores.Server) {
		g := redistest.StartGroup(t, redistest.Spec{})
		for _, s := range g.Sentinels {
			s.Do("SENTINEL", "SET", redistest.GroupName, "down-after-milliseconds", 30_000)
		}
		return g.URL(), g.Master()
	}},
	{name: "mongodb", tooSlow: []string{"frozen"}, start: func(t *testing.T) (string, stores.Server) {
		e := mongotest.StartEnsemble(t, mongotest.Options{Election: 10 * time.Second})
		return e.URL(t), e.Leader()
	}},
	{name: "etcd", start: func(t *testing.T) (string, stores.Server) {
		e := etcdtest.StartEnsemble(t, etcdtest.Options{Tick: 100 * time.Millisecond})
		return e.URL(t), e.Leader()
	}},
	{name: "zookeeper", start: func(t *testing.T) (string, stores.Server) {
		e := zktest.StartEnsemble(t, zktest.Options{Tick: 2 * time.Second, Settings: []string{"initLimit=10", "syncLimit=5"}})
		return e.URL(t), e.Leader()
	}},
}

func TestLeaseSurvivesFailover(t *testing.T) {
	var wg sync.WaitGroup
	var starting sync.Mutex
	for _, e := range ensembles {
		for name, fault := range map[string]func(stores.Server){"killed": stores.Server.Kill, "frozen": stores.Server.Freeze} {
			wg.Go(func() {
				t.Run(e.name+"/"+name, func(t *testing.T) {
					url, leader := func() (string, stores.Server) {
						starting.Lock()
						defer starting.Unlock()
						return e.start(t)
					}()
					s := &site{T: t, open: func() (*holdfast.Client, error) { return holdfast.Open(t.Context(), url, nil) }}
					ttl := defaultTTL
					if slices.Contains(e.tooSlow, name) {
						ttl = advisedTTL(s)
					}
					leaseSurvivesFailover(s, ttl, func() { fault(leader) })
				})
			})
		}
	}
	wg.Wait()
}

func advisedTTL(s *site) time.Duration {
	findings, err := s.client().Diagnose(s.Context())
	advice := regexp.MustCompile(`TTL of at least (\w+)`).FindStringSubmatch(fmt.Sprint(findings))
	if advice == nil {
		s.Fatalf("the doctor advises no TTL: %v, %v", findings, err)
	}
	ttl, err := time.ParseDuration(advice[1])
	servertest.Check(s, err)
	return ttl
}

// leaseSurvivesFailover spreads its holders over the time between two renewals.
func leaseSurvivesFailover(s *site, ttl time.Duration, fault func()) {
	const holders = 10
	var leases []*holdfast.Lease
	for i := range holders {
		k := s.kinds()[i%len(s.kinds())].other(fmt.Sprint(i))
		k.ttl = ttl
		l, err := k.lock(s.Context(), s.client())
		servertest.Check(s, err)
		leases = append(leases, l)
		time.Sleep(ttl / 3 / holders)
	}
	if leases[0].SessionTimeout() > 0 {
		time.Sleep(ttl / 2) // A new session has more time to spare than an old one.
	}
	fault()
	time.Sleep(ttl)
	for _, l := range leases {
		if err := errors.Join(l.Check(), l.Unlock()); err != nil {
			s.Error(err)
		}
	}
}
