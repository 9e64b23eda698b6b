//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
)

const goroutines = 4 // in each contender

// A fleet has the version of each contender.
type fleet []version

// evenFleet has as many contenders of the latest release as current ones.
var evenFleet = fleet{current, latest, current, latest}

var fleetSlots = make(chan struct{}, 2)

// besideFewFleets is like t.Parallel. A fleet can use all processors, so only a few run at a
// time, and their top-level tests are not parallel.
func besideFewFleets(t *testing.T) {
	t.Parallel()
	fleetSlots <- struct{}{}
	t.Cleanup(func() { <-fleetSlots })
}

// scheduleFleet is like besideFewFleets, but a fleet on MongoDB or Kubernetes runs alone. Its clients
// race for their tickets, and on a starved server one can keep losing for a minute.
func scheduleFleet(t *testing.T, kind storeKind) {
	if kind.name != "mongodb" && kind.name != "kubernetes" {
		besideFewFleets(t)
	}
}

// Clients pass the lock between their goroutines, and those of the other version must still get turns.
func TestMixedContention(t *testing.T) {
	fleets := map[string]fleet{
		"even":     evenFleet,
		"one-old":  {latest, current, current, current, current},
		"four-old": {current, latest, latest, latest, latest},
	}
	for _, kind := range storeKinds {
		for name, f := range fleets {
			// With the default TTL, a release on Redis grants the lock to the next waiter. The long
			// one outlasts the test, so expiry cannot hide a missed release.
			ttls := []string{"30s", "1h"}
			if name != "even" {
				ttls = sample.Pick(kind.name+"/"+name, 1, ttls)
			}
			for _, ttl := range ttls {
				t.Run(kind.name+"/"+name+"/"+ttl, func(t *testing.T) {
					scheduleFleet(t, kind)
					holds := f.contend(t, kind.url(t), "mutex", ttl)
					if kind.has(localHandoff) {
						checkLocalHandoff(t, holds)
					}
				})
			}
		}
	}
}

func TestMixedContentionOfKinds(t *testing.T) {
	for _, kind := range storeKinds {
		for workload, needs := range map[string]feature{"fair": queues, "read-write": readWrite, "permits": semaphores} {
			if !kind.has(needs) {
				continue
			}
			t.Run(kind.name+"/"+workload, func(t *testing.T) {
				scheduleFleet(t, kind)
				holds := evenFleet.contend(t, kind.url(t), workload, "30s")
				if needs != queues && !slices.ContainsFunc(holds, func(h hold) bool { return h.besideOtherVersion }) {
					t.Error("the versions never held the lock together")
				}
			})
		}
	}
}

// On SQL servers and Redlock, a crowd of clients stands in a line, which must not shut out either version.
func TestMixedCrowd(t *testing.T) {
	for _, kind := range storeKinds {
		if kind.name != "postgres" && kind.name != "mysql" && kind.name != quorumKind.name {
			continue
		}
		for _, old := range []int{1, 16, 31} {
			f := slices.Concat(slices.Repeat(fleet{current}, 32-old), slices.Repeat(fleet{latest}, old))
			for _, workload := range []string{"mutex", "fair"} {
				if workload == "fair" && !kind.has(queues) {
					continue
				}
				t.Run(fmt.Sprintf("%s/%s/%d-old", kind.name, workload, old), func(t *testing.T) {
					f.contend(t, kind.url(t), workload, "30s")
				})
			}
		}
	}
}

// The clock would hide a counter that lacks the end of a token block.
func TestMixedContentionAheadOfClock(t *testing.T) {
	for _, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			scheduleFleet(t, kind)
			s := kind.start(t)
			seedCounter(t, cli{latest.command(t), s.url}, s, "job", tokenBase)
			checkGrowing(t, s.base, []int64{evenFleet.contend(t, s.url, "mutex", "1h")[0].token})
		})
	}
}

// contend runs a fleet until each goroutine has had the lock several times while all
// others wanted it too. It returns all holds in order.
func (f fleet) contend(t *testing.T, url, workload, ttl string) []hold {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	must(t, os.WriteFile(log, nil, 0o600))
	var ids, bins []string
	for i, v := range f {
		ids, bins = append(ids, fmt.Sprint(v, "-", i)), append(bins, v.program(t, "./test/compat/contender"))
	}
	var running []*process
	for i, bin := range bins {
		running = append(running, cli{bin, url}.start(t, "", log, ids[i], strconv.Itoa(goroutines), workload, ttl))
	}

	earlyTokens := workload == "permits" && strings.HasPrefix(url, "mysql:")
	var holds []hold
	// Each turn has its own time limit, because their rate depends on the machine.
	awaitTurns := func(turns int) bool {
		before, reached := len(holds), 0
		for reached < turns {
			next := reached + 1
			ok := testutil.Poll(func() bool {
				time.Sleep(500 * time.Millisecond) // Reading the log takes CPU time from the contenders.
				checkRunning(t, running)
				holds = readHolds(t, log, earlyTokens)
				reached = fewestTurns(holds[before:], ids)
				return reached >= next
			})
			if !ok {
				t.Errorf("a goroutine did not get turn %d of %d within %v", next, turns, testutil.Timeout)
				return false
			}
		}
		return true
	}
	if awaitTurns(1) { // All contenders have started.
		awaitTurns(testutil.Rounds(t, 0, 5))
	}
	for i, p := range running {
		p.release(t)
		t.Log(describeTurns(holds, ids[i]))
	}
	return readHolds(t, log, earlyTokens)
}

func checkRunning(t *testing.T, processes []*process) {
	t.Helper()
	for _, p := range processes {
		select {
		case <-p.done:
			t.Fatalf("%s exited:\n%s", p.cmd, readFile(t, p.output))
		default:
		}
	}
}

// fewestTurns returns the smallest number of holds among the clients' goroutines.
func fewestTurns(holds []hold, clients []string) int {
	turns := make([]int, len(clients)*goroutines)
	for _, h := range holds {
		turns[slices.Index(clients, h.client)*goroutines+h.goroutine]++
	}
	return slices.Min(turns)
}

func describeTurns(holds []hold, client string) string {
	var n, latest int
	var gap time.Duration
	for i, h := range holds {
		gap = max(gap, time.Duration(h.time-holds[latest].time))
		if h.client == client {
			n, latest = n+1, i
		}
	}
	return fmt.Sprintf("%s: %d of %d holds, at most %v apart", client, n, len(holds), gap.Round(time.Millisecond))
}

func checkLocalHandoff(t *testing.T, holds []hold) {
	t.Helper()
	for i := 1; i < len(holds); i++ {
		if holds[i].fingerprint == holds[i-1].fingerprint {
			return
		}
	}
	t.Error("no client passed the lock between its goroutines")
}
