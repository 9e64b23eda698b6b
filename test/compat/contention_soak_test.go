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

	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/sample"
)

const goroutines = 4 // in each contender

// A fleet has the version of each contender.
type fleet []version

// mixedFleet has two contenders of the current code and of each release since the given one.
func mixedFleet(since version) fleet {
	return slices.Repeat(append(fleet{current}, releases[slices.Index(releases, since):]...), 2)
}

// fleets returns the mixed fleet, and for a sample of its releases one in which a single
// contender of the release faces four current ones, and the reverse.
func fleets(kind storeKind) map[string]fleet {
	all, since := map[string]fleet{"all": mixedFleet(kind.added)}, releases[slices.Index(releases, kind.added):]
	for _, v := range sample.Pick(kind.name+"/one", 1, since) {
		all["one-"+string(v)] = fleet{v, current, current, current, current}
	}
	for _, v := range sample.Pick(kind.name+"/four", 1, since) {
		all["four-"+string(v)] = fleet{current, v, v, v, v}
	}
	return all
}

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

// Clients take tickets and pass the lock between their goroutines. Those of v0.1.0 do
// neither, and must still get turns.
func TestMixedContention(t *testing.T) {
	for _, kind := range storeKinds {
		for name, f := range fleets(kind) {
			// With the default TTL, a release on Redis grants the lock to the next waiter. The long
			// one outlasts the test, so expiry cannot hide a missed release.
			ttls := []string{"30s", "1h"}
			if name != "all" {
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
				since := v020
				if kind.added.has(v020) {
					since = kind.added
				}
				holds := mixedFleet(since).contend(t, kind.url(t), workload, "30s")
				if needs != queues && !slices.ContainsFunc(holds, func(h hold) bool { return h.besideOtherVersion }) {
					t.Error("the versions never held the lock together")
				}
			})
		}
	}
}

// On SQL servers, a crowd of current clients stands in a line, which a release's clients ignore.
func TestMixedCrowd(t *testing.T) {
	last := releases[len(releases)-1]
	for _, kind := range storeKinds {
		if kind.name != "postgres" && kind.name != "mysql" {
			continue
		}
		for _, old := range []int{1, 16, 31} {
			f := slices.Concat(slices.Repeat(fleet{current}, 32-old), slices.Repeat(fleet{last}, old))
			for _, workload := range []string{"mutex", "fair"} {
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
			seedCounter(t, cli{kind.added.command(t), s.url}, s, "job", tokenBase)
			checkGrowing(t, s.base, []int64{mixedFleet(kind.added).contend(t, s.url, "mutex", "1h")[0].token})
		})
	}
}

// releaseACL has the rules that v0.1.0 documents for each layout, with prefix=app:.
var releaseACL = map[string]string{
	"hash": `~app:* &app:* &redisson_lock__channel:{app:* &redisson_lock__channel:app:*
		+time +eval +evalsha +hlen +hkeys +hexists +hset +hdel +get +set +pttl +pexpire
		+publish +subscribe +unsubscribe +ping +type +hget +info
		+zadd +zremrangebyscore +zrange +zrem +del +mget +pubsub|numsub`,
	"string": `~app:* &app:*
		+time +eval +evalsha +get +set +del +pttl +pexpire
		+publish +subscribe +unsubscribe +ping +type +info
		+zadd +zremrangebyscore +zrange +zrem +mget +pubsub|numsub`,
}

// The soak repeats this test on each version of the server.
func TestVersionReleaseACL(t *testing.T) {
	for layout, rules := range releaseACL {
		t.Run(layout, func(t *testing.T) {
			server := redistest.Start(t, redistest.Spec{})
			setUser := []any{"ACL", "SETUSER", "app", "reset", "on", ">secret"}
			for rule := range strings.FieldsSeq(rules) {
				// Before Redis 7, a user has all channels unless they are reset.
				if rule[0] != '&' || redistest.AtLeast(7) {
					setUser = append(setUser, rule)
				}
			}
			server.Do(setUser...)
			url := "redis://app:secret@" + server.Addr() + "?prefix=app:&layout=" + layout
			checkLocalHandoff(t, fleet{current, current, current}.contend(t, url, "mutex", "1h"))
			since := v010
			if !redistest.AtLeast(6, 2) { // v0.1.0 refuses older servers.
				since = v020
			}
			checkLocalHandoff(t, mixedFleet(since).contend(t, url, "mutex", "30s"))
			if denied := server.Do("ACL", "LOG").([]any); len(denied) > 0 {
				t.Errorf("the server denied requests: %v", denied)
			}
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
