package stores

import (
	"sync"
	"testing"
	"time"
)

// A Fault is something that can happen to a store. Each store has it, or says why not.
type Fault string

// These faults are caused by the methods of a running [Deployment].
const (
	Network    Fault = "network"    // Remote
	Erasure    Fault = "erasure"    // Erase
	Throttling Fault = "throttling" // Refusing
)

// These faults need servers of their own; see [Store.Prepare]. They pass, and the store is healthy again.
const (
	Stall        Fault = "stall"
	LongStall    Fault = "long-stall"
	Cut          Fault = "cut"
	Refusal      Fault = "refusal"
	Restart      Fault = "restart"
	EmptyRestart Fault = "empty-restart"
	Planned      Fault = "planned-failover"
	Unplanned    Fault = "unplanned-failover"
)

// Outages lists the faults that pass.
var Outages = []Fault{Stall, LongStall, Cut, Refusal, Restart, EmptyRestart, Planned, Unplanned}

// These faults need servers of their own too, and they last.
const (
	MissingPeers Fault = "missing-peers" // a server answers, but lacks the peers that a write needs
	StaleServer  Fault = "stale-server"  // a server answers, but misses the writes to the others
	KilledLeader Fault = "killed"        // servers with Options.Defaults must replace their leader
	FrozenLeader Fault = "frozen"        // the same, but its connections stay open
	Rotation     Fault = "rotation"      // see Store.PrepareRotation
)

// Can reports whether the store can have the fault.
func (s Store) Can(f Fault) bool { return s.lacks[f] == "" }

// Need skips the test if the store cannot have the fault.
func (s Store) Need(tb testing.TB, f Fault) {
	tb.Helper()
	if !s.Can(f) {
		tb.Skip("not applicable: " + s.lacks[f])
	}
}

// because returns the reason for each of the faults that are listed under it.
func because(reasons map[string][]Fault) map[Fault]string {
	lacks := map[Fault]string{}
	for reason, list := range reasons {
		for _, f := range list {
			lacks[f] = reason
		}
	}
	return lacks
}

// Erase deletes all data, as the server's own tools do.
func (d Deployment) Erase(tb testing.TB) {
	tb.Helper()
	d.Store.Need(tb, Erasure)
	d.Store.erase(tb, d)
}

// Pause stops the store for all clients, and returns when it runs again.
func (d Deployment) Pause(tb testing.TB, length time.Duration) {
	if d.virtual != nil {
		d.virtual.pause(length)
		return
	}
	defer d.BlockWrites(tb)()
	for _, s := range d.Servers {
		s.Freeze()
		defer s.Thaw()
	}
	time.Sleep(length)
}

// Refusing returns a way to the store, and a function that returns at once and makes the store
// ask for retries for a while.
func (d Deployment) Refusing(tb testing.TB) (Deployment, func(time.Duration)) {
	tb.Helper()
	d.Store.Need(tb, Throttling)
	if d.virtual != nil {
		return d, d.virtual.refuse
	}
	url, set := d.Store.refuse(tb, d)
	d.URL = url
	var wg sync.WaitGroup
	tb.Cleanup(wg.Wait)
	return d, func(length time.Duration) {
		wg.Wait()
		set(true)
		wg.Go(func() { time.Sleep(length); set(false) })
	}
}
