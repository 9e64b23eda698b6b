//go:build soak && linux

package clients

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/drilltest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// crashTTL is the flag with which a lease outlasts a crash of the master.
const crashTTL = "--ttl=80s"

// This test is not parallel, because a drill that is starved cannot tell.
func TestDrillTellsSafeFailoversFromUnsafeOnes(t *testing.T) {
	needRedis(t, 6, 2)
	sideBySide(t, map[string]func(*testing.T){
		"finds a replica that lags": func(t *testing.T) {
			d := deploy(t, setup{})
			drill, old := d.startDrill(d.url), d.group.Servers[0]
			d.group.DisconnectReplicas(old)
			time.Sleep(3 * time.Second) // the lag
			d.group.Sentinels[0].Do("SENTINEL", "FAILOVER", redistest.GroupName)
			d.awaitDemotion(old)
			wantHarm(t, drill.End())
		},
		"finds a plain failover that needs a full copy": func(t *testing.T) {
			// The old master always needs a copy. A second replica needs none if it is redirected before the next write.
			d := deploy(t, setup{advised: true, replicas: 1})
			drill := d.startDrill(d.url)
			d.group.Sentinels[0].Do("SENTINEL", "FAILOVER", redistest.GroupName)
			eventually(t, "the drill has lost a lease", func() bool { return drill.Saw("lost") })
			eventually(t, "the drill locks again", func() bool { return drill.Saw("recovered") })
			r := drill.End()
			if t.Log(summary(r)); r.Code != 1 || r.LeasesLost == 0 || r.NeededTTL <= 30 {
				t.Errorf("want lost leases and a longer TTL, got %v", r)
			}
		},
		"finds a pause that runs out": func(t *testing.T) {
			d := deploy(t, setup{downAfter: 10 * time.Second})
			drill := d.startDrill(d.proxyURL(redistest.StartHAProxy(t, d.group.Servers...)))
			d.group.Servers[0].Do("CLIENT", "PAUSE", 22000, "WRITE")
			d.group.Sentinels[0].Do("SENTINEL", "FAILOVER", redistest.GroupName)
			d.awaitDemotion(d.group.Servers[0])
			wantHarm(t, drill.End())
		},
		"finds a proxy that checks only the role": func(t *testing.T) {
			d := deploy(t, setup{downAfter: 5 * time.Second})
			wantSecondHolders(t, d.drillCrash(redistest.StartHAProxy(t, d.group.Servers...)))
		},
		"passes the documented proxy": func(t *testing.T) {
			d := deploy(t, setup{downAfter: 5 * time.Second})
			wantNoFinding(t, d.drillCrash(d.startProxy()), 1)
		},
		"passes the documented script": func(t *testing.T) {
			d := deploy(t, setup{downAfter: 10 * time.Second, advised: true})
			proxy := d.startProxy()
			direct := drilltest.Start(t, servertest.Command(t), d.url)
			proxied := d.startDrill(d.proxyURL(proxy))
			d.runScript("", masterReplaced, "has replaced")
			d.awaitProxy(proxy, d.awaitSuccessor(d.group.Servers[0]))
			awaitSettled(t, d.group)
			wantNoFinding(t, proxied.End(), 1)
			wantNoFinding(t, direct.End(), 0) // Its pause can be too brief to count.
		},
	}, func(t *testing.T, trial func(*testing.T)) { trial(t) })
}

// startDrill returns when the drill's renewals are due at all times of the default TTL.
func (d *deployment) startDrill(url string, flags ...string) *drilltest.Drill {
	awaitSettled(d, d.group)
	drill := drilltest.Start(d, servertest.Command(d), url, flags...)
	time.Sleep(10 * time.Second)
	return drill
}

// drillCrash drills behind a proxy while the master crashes, returns and is demoted.
func (d *deployment) drillCrash(proxy string) drilltest.Result {
	drill := d.startDrill(d.proxyURL(proxy), crashTTL)
	d.awaitDemotion(d.crashAndReturn(proxy))
	return drill.End()
}

func (d *deployment) awaitDemotion(old *redistest.Server) {
	eventually(d, "the old master is a replica", func() bool { return successor(d.group, old) != nil })
}

func summary(r drilltest.Result) string {
	return fmt.Sprintf("exit code %d: a pause of %.1f s, %d of %d leases lost, %d second holders, %d locks stranded",
		r.Code, r.LongestPause, r.LeasesLost, r.Leases, r.SecondHolders, r.LocksStranded)
}

// wantHarm is for faults that show as a lost lease or a second holder, whichever client acts first.
func wantHarm(t *testing.T, r drilltest.Result) {
	if t.Log(summary(r)); !r.HasFinding() || r.LeasesLost+r.SecondHolders == 0 {
		t.Errorf("want lost leases or second holders, got %v", r)
	}
}

func wantSecondHolders(t *testing.T, r drilltest.Result) {
	if t.Log(summary(r)); r.Code != 2 || r.SecondHolders == 0 {
		t.Errorf("want second holders, got %v", r)
	}
}

func wantNoFinding(t *testing.T, r drilltest.Result, interruptions int) {
	if t.Log(summary(r)); r.HasFinding() || r.Interruptions < interruptions {
		t.Errorf("want no finding and at least %d interruptions, got %v", interruptions, r)
	}
}
