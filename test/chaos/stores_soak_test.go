//go:build soak && unix

package chaos

import (
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

// faultedStores returns the selected stores that have any of the faults.
func faultedStores() []stores.Store {
	return slices.DeleteFunc(stores.Topologies(), func(s stores.Store) bool { return s.Has(stores.Encrypted) || len(faultsOf(s)) == 0 })
}

// faultsOf returns the faults that apply to a store. A variant whose clients bypass the links
// gets only the failovers.
func faultsOf(s stores.Store) (list []fault) {
	add := func(applies bool, faults ...fault) {
		if applies {
			list = append(list, faults...)
		}
	}
	if s.Has(stores.Discovered) {
		add(s.Has(stores.Elected), killLeader, isolatePrimary)
	} else {
		add(true, killHolder, pauseHolder, pauseQueue)
		add(!s.Has(stores.Embedded), isolateHolder, restart, freeze)
		add(s.Has(stores.Volatile), restartEmpty)
		add(s.Has(stores.Handoff), pauseWaiters)
		add(s.Has(stores.Quorum), killMinority, partition)
		add(s.Has(stores.Elected), killLeader, isolateLeader, isolateFollower)
	}
	if s.Has(stores.Volatile) { // Redis's clients notice that their master is cut off.
		add(s.Has(stores.Promoted), failover, splitBrain)
	} else {
		add(s.Has(stores.Promoted), failover, splitBrain.allowing(exceptions{overlaps: true, inversions: true}))
	}
	return list
}

// A deployment is a running store. Its Servers are only those that each client reaches through
// its own links.
type deployment struct {
	stores.Deployment

	// These say which hand-offs each run must have. A history does not show SQLite's direct
	// ones, because the waiter confirms them with a request; pauseWaiters does.
	direct, local bool

	mutexOnly bool

	// kv marks a store on conditional writes. It grants fewer locks a second, and a failed reader,
	// writer or caller for permits keeps its place for its TTL.
	kv bool

	idleLimit time.Duration // how long a free lock may stay unused while a live client waits
	session   time.Duration // the timeout of the session that holds end with, if any
}

func deploy(t *testing.T, s stores.Store, maxTTL time.Duration) *deployment {
	// With Defaults, an election would outlast the short TTL.
	o := stores.Options{Replicated: true, Durable: !s.Has(stores.Discovered), Quarantine: true, MaxTTL: maxTTL, Session: ttl}
	d := &deployment{Deployment: s.StartWith(t, o), kv: s.Has(stores.Conditional)}
	d.idleLimit = max(s.Bounds.DeadWaiter, 6*time.Second) // The faults also delay the live clients.
	d.direct, d.local = s.Has(stores.Handoff) && !s.Has(stores.Embedded), s.Has(stores.Handoff|stores.Polling)
	d.mutexOnly = d.MutexOnly(t)
	if d.Profile(t).Clock == driver.SessionClock {
		d.session, d.idleLimit = ttl, ttl+3*time.Second // A failed waiter keeps its place for the session.
	}
	if s.Has(stores.Discovered) {
		d.Servers = nil
	}
	return d
}

// noPing is for the clients in the test's own process, which may start during a fault.
var noPing = &holdfast.Options{NoPing: true}
