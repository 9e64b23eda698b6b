package stores

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A virtualServer stands for the servers of a store in virtual time.
type virtualServer struct {
	store func() driver.Store
	link  func() (func() driver.Store, Link)
	pause func(time.Duration)
	erase func()

	stall, refuse, disconnect func(time.Duration) // these return at once
}

// ofRealServers lists the faults that no virtualServer has.
var ofRealServers = append([]Fault{Planned, Unplanned, MissingPeers, StaleServer, KilledLeader, FrozenLeader, Rotation}, Maintenance...)

func virtualFaults() faults {
	o := Options{faulty: true}
	during := func(fault func(time.Duration), d time.Duration) { fault(d); time.Sleep(d) }
	return faults{
		Stall:     on(o, func(_ testing.TB, d Deployment) { during(d.virtual.stall, shortOutage) }),
		LongStall: on(o, func(_ testing.TB, d Deployment) { during(d.virtual.stall, longOutage) }),
		Cut:       on(o, func(_ testing.TB, d Deployment) { during(d.virtual.disconnect, 50*time.Millisecond) }),
		Refusal:   on(o, func(_ testing.TB, d Deployment) { during(d.virtual.refuse, shortOutage) }),
		Restart:   on(o, func(_ testing.TB, d Deployment) { during(d.virtual.disconnect, longOutage) }),
		EmptyRestart: Trial{Loses: true}.on(o, func(_ testing.TB, d Deployment) {
			d.virtual.disconnect(shortOutage)
			d.virtual.erase()
			time.Sleep(shortOutage)
		}),
	}
}
