//go:build soak && unix

package promises

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
)

// Scenarios mostly wait, so those of all stores run at once. A server that starts, and a scenario
// that runs alone on its servers, can keep a processor busy, so only a few of those do.
func TestOnServers(t *testing.T) {
	var all, started, shared sync.WaitGroup
	started.Add(len(stores.Variants()))
	shared.Add(len(stores.Variants()))
	busy := make(chan struct{}, 3)
	limited := func(f func()) {
		busy <- struct{}{}
		defer func() { <-busy }()
		f()
	}
	for _, r := range stores.Variants() {
		all.Go(func() {
			hasStarted, hasShared := sync.OnceFunc(started.Done), sync.OnceFunc(shared.Done)
			defer hasStarted()
			defer hasShared()
			t.Run(r.Name, func(t *testing.T) {
				var d stores.Deployment
				limited(func() { d = r.StartWith(t, stores.Options{Defaults: true}) })
				hasStarted()
				started.Wait()
				var wg sync.WaitGroup
				for _, sc := range scenarios {
					if !sc.alone {
						wg.Go(func() { runOn(t, d, sc) })
						time.Sleep(2 * time.Second)
					}
				}
				wg.Wait()
				hasShared()
				shared.Wait()
				for _, sc := range scenarios {
					if sc.alone {
						limited(func() { runOn(t, d, sc) })
					}
				}
			})
		})
	}
	all.Wait()
}

func runOn(t *testing.T, d stores.Deployment, sc scenario) {
	if s := d.Store; s.Only == nil || slices.Contains(s.Only, sc.name) {
		t.Run(sc.name, func(t *testing.T) { sc.run(newSite(t, s.Beside(t, d))) })
	}
}
