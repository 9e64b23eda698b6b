package promises

import (
	"cmp"
	"errors"
	"path"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

// The slots limit how many scenarios run at once.
func TestMain(m *testing.M) { scenario.Main(m, 1000) }

// A need is what a scenario asks of the machine and the servers.
type need int

const (
	waiting need = 1 << iota // It mostly sleeps.
	busy                     // It can keep a processor busy.
	alone                    // It needs the whole machine, and gets servers of its own.

	// These may be added to one of the above.
	ownServers // It disturbs the servers.
	longTTL    // It needs a quorum without the usual limit on the TTL.
	secured    // It needs servers of its own, with TLS and a password.
)

// limits has the number of stores in a sample, and a slot for each scenario that may run on two cores.
var limits = map[need]struct {
	sample int
	slots  chan struct{}
}{
	waiting: {3, make(chan struct{}, 24)},
	busy:    {2, make(chan struct{}, 1)},
	alone:   {1, make(chan struct{}, 1)},
}

func (n need) options() stores.Options {
	o := stores.Options{Quarantine: true, NoPause: !testutil.Soak}
	if n&longTTL != 0 {
		o.MaxTTL = 10 * 365 * 24 * time.Hour
	}
	if n&secured != 0 {
		o.TLS, o.Password = true, "dummy-secret"
	}
	return o
}

// eachStore runs a scenario in virtual time on the stores in memory and, in the soak, on the others.
func eachStore(t *testing.T, n need, f func(*site)) {
	if !testutil.Soak { // In the soak, this work would slow the scenarios in real time.
		parallel(t)
	}
	inMemory(t, f)
	inRealTime(t, n, "", f)
}

// eachNetwork is like eachStore for a scenario that breaks the network of client a. It adds a
// variant in which the faults affect TCP connections instead of calls of the store.
func eachNetwork(t *testing.T, f func(s *site, a *scenario.Client)) {
	eachStore(t, waiting, func(s *site) { f(s, s.Client()) })
	inRealTime(t, waiting, "tcp", func(s *site) { f(s, s.LinkedClient()) })
}

// inMemory runs a scenario in virtual time.
func inMemory(t *testing.T, f func(*site)) {
	for _, store := range applicable(t, stores.Virtual(), "") {
		t.Run(store.Name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { f(newSite(t, store.StartWith(t, longTTL.options()))) })
		})
	}
}

// inRealTime runs a variant of a scenario on the stores that processes can share, in the soak only.
func inRealTime(t *testing.T, n need, variant string, f func(*site)) {
	if testutil.Soak {
		onServers(t, stores.Variants(), n, variant, f)
	}
}

func onServers(t *testing.T, list []stores.Store, n need, variant string, f func(*site)) {
	if n&alone == 0 {
		if testutil.Soak {
			servertest.Command(t) // Later, the compiler would slow other scenarios.
		}
		parallel(t)
	}
	limit := limits[n&(waiting|busy|alone)]
	var wg sync.WaitGroup
	list = applicable(t, list, variant)
	picked := sample.PickBelow(t.Name()+variant, limit.sample, len(list))
	for i, store := range list {
		if !slices.Contains(picked, i) && store.Only == nil { // A store with few scenarios might not occur otherwise.
			continue
		}
		wg.Go(func() {
			limit.slots <- struct{}{}
			defer func() { <-limit.slots }()
			t.Run(path.Join(store.Name, variant), func(t *testing.T) { f(newSite(t, deploy(t, store, n))) })
		})
	}
	wg.Wait()
}

// applicable removes the stores whose fixtures exempt them from the test or from this variant.
func applicable(t *testing.T, list []stores.Store, variant string) []stores.Store {
	name := strings.TrimPrefix(t.Name(), "Test")
	return slices.DeleteFunc(list, func(s stores.Store) bool {
		reason := cmp.Or(s.Exempt[name], s.Exempt[name+"/"+variant])
		if reason != "" {
			t.Run(path.Join(s.Name, variant), func(t *testing.T) { t.Skip("not applicable: " + reason) })
		}
		return reason != "" || s.Only != nil && !slices.Contains(s.Only, name)
	})
}

var (
	deploying sync.Mutex // A server that starts keeps a processor busy.
	shared    = map[string]func(testing.TB) stores.Deployment{}
)

// deploy returns an empty store, on servers that start only once if the scenario can share them.
func deploy(t *testing.T, store stores.Store, n need) stores.Deployment {
	d := startOrShare(t, store, n)
	if store.Has(stores.Volatile) && !store.Has(stores.Quorum) {
		takeFirstLock(t, d) // It waits for the pause of a new server, which scenarios would measure.
	}
	return d
}

func startOrShare(t *testing.T, store stores.Store, n need) stores.Deployment {
	deploying.Lock()
	defer deploying.Unlock()
	start := func(tb testing.TB) stores.Deployment { return store.StartWith(tb, n.options()) }
	if n&(alone|ownServers|secured) != 0 || store.Has(stores.Volatile|stores.Quorum) || store.Only != nil {
		return start(t)
	}
	if shared[store.Name] == nil {
		shared[store.Name] = servertest.Once(start)
	}
	// The first lock creates tables or files. Many scenarios that did so at once would time out.
	d := store.Beside(t, shared[store.Name](t))
	takeFirstLock(t, d)
	return d
}

func takeFirstLock(t *testing.T, d stores.Deployment) {
	c := d.Client(t, &holdfast.Options{Timeout: testutil.Timeout})
	servertest.Check(t, errors.Join(kind{name: "first", mode: mutex}.hold(t.Context(), c, 0), c.Close(t.Context())))
}

var parallelTests sync.Map

// parallel calls t.Parallel, unless an earlier variant has done so.
func parallel(t *testing.T) {
	if _, done := parallelTests.LoadOrStore(t, true); !done {
		t.Parallel()
	}
}
