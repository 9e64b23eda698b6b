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
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

const (
	contenderDir = "./test/compat/contender"
	goroutines   = 4 // in each contender
)

// A fleet is the number of contenders of each version.
type fleet struct{ release, current int }

// contenders has the contender's binary for each version.
type contenders struct{ release, current string }

func buildContenders(t *testing.T) contenders {
	tree := releaseTree(t)
	must(t, os.CopyFS(filepath.Join(tree, "contender"), os.DirFS(filepath.Join(moduleRoot, contenderDir))))
	return contenders{buildProgram(t, tree, "./contender"), buildProgram(t, moduleRoot, contenderDir)}
}

// Current clients take tickets and pass the lock between their goroutines. Those of the
// release do neither, and must still get turns.
func TestMixedContention(t *testing.T) {
	bins := buildContenders(t)
	for _, kind := range storeKinds {
		for _, f := range []fleet{{3, 3}, {1, 4}, {4, 1}} {
			t.Run(fmt.Sprintf("%s/%d-release-%d-current", kind.name, f.release, f.current), func(t *testing.T) {
				holds := bins.contend(t, kind.start(t).url, f)
				if kind != quorumKind {
					checkLocalHandoff(t, holds)
				}
			})
		}
	}
}

// The clock would hide a counter that lacks the end of a token block.
func TestMixedContentionAheadOfClock(t *testing.T) {
	bins, command := buildContenders(t), buildRelease(t)
	for _, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			s := kind.start(t)
			seedCounter(t, cli{command, s.url}, s, "job", tokenBase)
			checkGrowing(t, []int64{bins.contend(t, s.url, fleet{2, 2})[0].token})
		})
	}
}

// releaseACL has the rules that the release documents for each layout, with prefix=app:.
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
	bins := buildContenders(t)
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
			checkLocalHandoff(t, bins.contend(t, url, fleet{0, 3}))
			if redistest.AtLeast(6, 2) { // The release refuses older servers.
				checkLocalHandoff(t, bins.contend(t, url, fleet{2, 2}))
			}
			if denied := server.Do("ACL", "LOG").([]any); len(denied) > 0 {
				t.Errorf("the server denied requests: %v", denied)
			}
		})
	}
}

// A hold is an entry in the contenders' log.
type hold struct {
	client      string
	goroutine   int
	token, time int64
	fingerprint string
}

// contend runs a fleet until each goroutine has had the lock several times while all
// others wanted it too. It returns all holds in order.
func (c contenders) contend(t *testing.T, url string, f fleet) []hold {
	t.Helper()
	log := filepath.Join(t.TempDir(), "log")
	must(t, os.WriteFile(log, nil, 0o600))
	var ids []string
	var running []*process
	start := func(version, bin string, n int) {
		for i := range n {
			id := fmt.Sprint(version, "-", i)
			ids, running = append(ids, id), append(running, cli{bin, url}.start(t, "", log, id, strconv.Itoa(goroutines)))
		}
	}
	start("release", c.release, f.release)
	start("current", c.current, f.current)

	var holds []hold
	for _, turns := range []int{1, testutil.Rounds(t, 0, 5)} {
		before := len(holds)
		ok := testutil.Poll(func() bool {
			time.Sleep(500 * time.Millisecond) // Reading the log takes CPU time from the contenders.
			checkRunning(t, running)
			holds = readHolds(t, log)
			return !slices.ContainsFunc(ids, func(id string) bool { return fewestTurns(holds[before:], id) < turns })
		})
		if !ok {
			t.Errorf("a goroutine had fewer than %d turns in %v", turns, testutil.Timeout)
			break
		}
	}
	for i, p := range running {
		p.release(t)
		t.Log(describeTurns(holds, ids[i]))
	}
	return readHolds(t, log)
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

// readHolds returns the finished holds. It checks that they are disjoint and that their
// tokens grow.
func readHolds(t *testing.T, log string) (holds []hold) {
	t.Helper()
	var last hold
	for lines := strings.Split(readFile(t, log), "\n"); len(lines) > 2; lines = lines[2:] {
		if lines[0] != lines[1] {
			t.Fatalf("holds %q and %q overlap", lines[0], lines[1])
		}
		var h hold
		_, err := fmt.Sscan(lines[0], &h.client, &h.goroutine, &h.token, &h.fingerprint, &h.time)
		must(t, err)
		if h.token <= last.token {
			t.Fatalf("the token does not grow from %+v to %+v", last, h)
		}
		holds, last = append(holds, h), h
	}
	return holds
}

// fewestTurns returns the smallest number of holds among a client's goroutines.
func fewestTurns(holds []hold, client string) int {
	turns := make([]int, goroutines)
	for _, h := range holds {
		if h.client == client {
			turns[h.goroutine]++
		}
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
