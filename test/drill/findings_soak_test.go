//go:build soak && unix

package drill

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestAdvisedTTLOutlastsTheOutageThatLostLeases(t *testing.T) {
	turns := newTurns()
	defer turns.Wait()
	for _, s := range stores.All() {
		turns.run(t, s.Name, func(t *testing.T, started func()) {
			outage := 9 * time.Second
			if s.Bounds.Session > 0 {
				outage = 15 * time.Second // A session has less time to spare, which shows only in a long outage.
			}
			d := s.Start(t)
			drill := start(t, d, "--ttl", "6s")
			started()
			time.Sleep(2 * time.Second)
			d.Pause(t, outage)
			r := drill.End()
			if r.Code != 1 || r.LeasesLost == 0 || r.LongestPause < outage.Seconds()-2 || r.NeededTTL == 0 {
				t.Fatalf("want lost leases and a TTL, got %v", r)
			}

			ttl := time.Duration(r.NeededTTL) * time.Second
			drill = start(t, d, "--ttl", fmt.Sprint(ttl))
			time.Sleep(ttl / 3)
			d.Pause(t, outage)
			r = drill.End()
			t.Logf("a TTL of %v, exit code %d, longest pause %.1f s", ttl, r.Code, r.LongestPause)
			wantNoFinding(t, r)
		})
	}
}

// The waiters stay out after the erasure, which must not count as a stranded lock.
func TestErasedStoreGivesSecondHoldersWithoutStandIns(t *testing.T) {
	turns := newTurns()
	defer turns.Wait()
	for _, s := range stores.Without(stores.Quorum) {
		turns.run(t, s.Name, func(t *testing.T, started func()) {
			var trial stores.Trial
			if s.Name == "zookeeper" { // Its nodes cannot be deleted in one step while they change.
				trial = s.Prepare(t, stores.EmptyRestart)
			} else {
				trial.Deployment = s.Start(t)
				trial.Inject = func() { trial.Erase(t) }
			}
			drill := start(t, trial.Deployment)
			started()
			trial.Inject()
			time.Sleep(spread + 5*time.Second)
			r := drill.End()
			t.Logf("%d second holders, %d lost, staying out: %v", r.SecondHolders, r.LeasesLost, drill.Saw("staying_out"))
			if r.LeasesLost == 0 || r.LocksStranded > 0 {
				t.Errorf("want lost leases and no stranded lock, got %v", r)
			}
			switch s.Name {
			case "etcd": // Its holders hear of the loss within a second, which may be before another client tries.
			case "postgres", "mysql": // A new client may come before the holders, and sees a new database.
			case "redis": // Its holders place stand-ins.
				if r.Code != 1 || r.SecondHolders > 0 {
					t.Errorf("want no second holder, got %v", r)
				}
			default:
				if r.Code != 2 {
					t.Errorf("want second holders, got %v", r)
				}
			}
		})
	}
}

func TestFailoverToALaggingStandbyIsSafe(t *testing.T) {
	turns := newTurns()
	defer turns.Wait()
	for _, s := range stores.All() {
		if s.Name != "postgres" && s.Name != "mysql" {
			continue
		}
		turns.run(t, s.Name, func(t *testing.T, started func()) {
			trial := s.Prepare(t, stores.Unplanned)
			drill := start(t, trial.Deployment)
			started()
			time.Sleep(spread)
			trial.Inject()
			time.Sleep(spread + 5*time.Second)
			r := drill.End()
			safe := strings.Contains(strings.Join(r.Advice, " "), "was safe")
			if t.Log(r); r.Code > 1 || r.SecondHolders > 0 || r.LeasesLost > 0 && !safe {
				t.Errorf("want a safe failover, got %v", r)
			}
		})
	}
}

func TestQuarantineIsNoPause(t *testing.T) {
	stores.SkipUnlessSelected(t, "redlock")
	d := stores.Named("redlock").StartWith(t, stores.Options{Defaults: true, Durable: true, MaxTTL: 30 * time.Second})
	drill := start(t, d)
	for _, s := range d.Servers[:2] {
		s.Stop()
		s.Restart()
	}
	testutil.Eventually(t, "the drill reports the quarantine", func() bool { return drill.Saw("quarantine") })
	time.Sleep(45 * time.Second)
	if r := drill.End(); r.HasFinding() || r.LongestPause > 10 {
		t.Errorf("want no finding and a short pause, got %v", r)
	}
}

func TestEachMasterOfAClusterIsWatched(t *testing.T) {
	d := stores.RedisCluster.Start(t)
	drill := start(t, d)
	for _, master := range d.Servers[:3] {
		master.Freeze()
		time.Sleep(2500 * time.Millisecond)
		master.Thaw()
		time.Sleep(5 * time.Second)
	}
	if r := drill.End(); r.Interruptions != 3 {
		t.Errorf("want three interruptions, got %v", r)
	}
}
