package stores

import (
	"slices"
	"testing"
	"time"
)

// These faults are planned operations on servers with Options.Defaults. Trial.Inject returns when
// the operator could start the next one.
const (
	CleanRestart   Fault = "clean-restart"   // a server that takes writes shuts down and starts again
	Downtime       Fault = "downtime"        // the same, but it stays down for a while
	Switchover     Fault = "switchover"      // a replica takes the place of the master
	RollingRestart Fault = "rolling-restart" // all servers restart, one at a time
)

// Maintenance lists the planned operations.
var Maintenance = []Fault{CleanRestart, Downtime, Switchover, RollingRestart}

const downtime = 4 * time.Second // longer than a request's timeout and than an Unlock

var untuned = Options{Defaults: true}

// restarts returns the operations on a single server.
func restarts() faults {
	return faults{
		CleanRestart: on(untuned, func(_ testing.TB, d Deployment) { restart(d.Servers[0], 0) }),
		Downtime:     on(untuned, func(_ testing.TB, d Deployment) { restart(d.Servers[0], downtime) }),
	}
}

func restart(s Server, down time.Duration) {
	s.Stop()
	time.Sleep(down)
	s.Restart()
}

// restartEnsemble begins with the leader, so that there is at least one election.
func restartEnsemble(_ testing.TB, d Deployment) {
	first := slices.Index(d.Servers, d.Ensemble.Leader())
	for _, s := range slices.Concat(d.Servers[first:], d.Servers[:first]) {
		restart(s, 0)
		d.Ensemble.Wait()
	}
}
