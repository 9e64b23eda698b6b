//go:build soak && unix

package promises

import (
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
)

// Scenarios mostly wait, so those of all stores run at once. A server that starts, and a scenario
// that runs alone on its servers, can keep a processor busy, so only a few of those do.
func TestOnServers(t *testing.T) {
	var names []string
	var all, started, shared sync.WaitGroup
	started.Add(len(rows()))
	shared.Add(len(rows()))
	busy := make(chan struct{}, 3)
	limited := func(f func()) {
		busy <- struct{}{}
		defer func() { <-busy }()
		f()
	}
	for _, r := range rows() {
		names = append(names, r.Name)
		all.Go(func() {
			hasStarted, hasShared := sync.OnceFunc(started.Done), sync.OnceFunc(shared.Done)
			defer hasStarted()
			defer hasShared()
			t.Run(r.Name, func(t *testing.T) {
				var d stores.Deployment
				limited(func() { d = r.Start(t) })
				hasStarted()
				started.Wait()
				var wg sync.WaitGroup
				for _, sc := range scenarios {
					if !sc.alone {
						wg.Go(func() { r.run(t, d, sc) })
						time.Sleep(2 * time.Second)
					}
				}
				wg.Wait()
				hasShared()
				shared.Wait()
				for _, sc := range scenarios {
					if sc.alone {
						limited(func() { r.run(t, d, sc) })
					}
				}
			})
		})
	}
	all.Wait()
	stores.CheckCovered(t, names, nil)
}

func (r row) run(t *testing.T, servers stores.Deployment, sc scenario) {
	if r.only == nil || slices.Contains(r.only, sc.name) {
		t.Run(sc.name, func(t *testing.T) { sc.run(r.site(t, r.Beside(t, servers))) })
	}
}

func (r row) site(t *testing.T, d stores.Deployment) *site {
	if r.prepare != nil {
		d.URL = r.prepare(t, d)
	}
	at := func(url string) opener {
		return func() (*holdfast.Client, error) { return holdfast.Open(t.Context(), url, nil) }
	}
	s := &site{T: t, open: at(d.URL), mutexOnly: r.mutexOnly, noQueue: r.Has(stores.Quorum)}
	s.erase = func() { r.erase(t, d) }
	if r.refuse != nil {
		s.refusing = func() (opener, func(time.Duration)) {
			url, set := r.refuse(t, d)
			var wg sync.WaitGroup
			t.Cleanup(wg.Wait)
			return at(url), func(length time.Duration) {
				wg.Wait()
				set(true)
				wg.Go(func() { time.Sleep(length); set(false) })
			}
		}
	}
	if r.Has(stores.Embedded) {
		s.pause = func(length time.Duration) { blockSQLite(t, d, length) }
		return s
	}
	s.linked = func() (opener, link) {
		url, links := d.Link(t)
		return at(url), realLink(links)
	}
	s.pause = func(length time.Duration) { freeze(d.Servers, length) }
	return s
}

func freeze(servers []stores.Server, length time.Duration) {
	for _, server := range servers {
		server.Freeze()
		defer server.Thaw()
	}
	time.Sleep(length)
}

// A realLink has a proxy for each server.
type realLink []*servertest.Link

func (links realLink) delay(d time.Duration) {
	for _, l := range links {
		l.Delay(d / 2)
	}
}

func (links realLink) silence(d time.Duration) {
	for _, l := range links {
		l.HoldRequests()
		l.HoldReplies()
		defer l.Resume()
	}
	time.Sleep(d)
}

func (links realLink) forget() {
	for _, l := range links {
		l.Forget()
	}
}

func (links realLink) connections() (n int) {
	for _, l := range links {
		n += l.Connections()
	}
	return n
}
