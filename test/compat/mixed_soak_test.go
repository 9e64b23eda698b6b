//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
)

// seedCounter lets c create the token counter of a name, and then raises it.
func seedCounter(t *testing.T, c cli, s store, name string, token int64) {
	t.Helper()
	c.run(t, 0, "run", name, "--", "true")
	s.raiseCounter(t, name, token)
}

func TestMixedVersions(t *testing.T) {
	t.Parallel()
	for _, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			s := kind.start(t)
			old, now := cli{latest.command(t), s.url}, cli{currentCommand(t), s.url}
			seedCounter(t, old, s, "job", tokenBase)
			for name, pair := range map[string][2]cli{"release-first": {old, now}, "current-first": {now, old}} {
				t.Run(name, func(t *testing.T) {
					testHandOver(t, kind, s.base, pair[0], pair[1])
					testSharedState(t, kind, name, pair[0], pair[1])
					if kind.has(records) {
						testSharedTicks(t, name+"-tick", pair[0], pair[1])
					}
				})
			}
			t.Run("counter", func(t *testing.T) { testCounter(t, s.base, old, now, old, now) })
		})
	}
}

// testSharedState lets b use the leader, the last run, the latch and the handle that a leaves.
func testSharedState(t *testing.T, kind storeKind, prefix string, a, b cli) {
	name := prefix + "-leader"
	leader := a.start(t, "elect --json --value a", name, "--", "cat")
	leader.event(t, "started")
	checkFields(t, b.run(t, 0, "leader --json", name).withField(t, "leader")["leader"], "value=a")
	successor := b.start(t, "elect --json --value b", name, "--", "cat")
	leader.release(t)
	successor.event(t, "started")
	checkFields(t, a.run(t, 0, "leader --json", name).withField(t, "leader")["leader"], "value=b")
	successor.release(t)

	if kind.has(records) {
		a.run(t, 0, "run --every 1h", prefix+"-run", "--", "true")
		b.run(t, 0, "run --every 1h", prefix+"-run", "--", "false")

		name = prefix + "-latch"
		a.run(t, 0, "latch set", name, "2")
		waiter := a.start(t, "latch wait --json", name)
		waiter.event(t, "waiting")
		a.run(t, 0, "latch down", name)
		b.run(t, 0, "latch down", name)
		waiter.wait(t, 0)
	}
	if kind.has(handles) {
		handle := a.run(t, 0, "acquire --json --ttl 1h job").withField(t, "handle")["handle"].(string)
		b.run(t, 75, "run --no-wait job -- true")
		b.run(t, 0, "renew", handle)
		b.run(t, 0, "release", handle)
		a.run(t, 76, "renew", handle)
	}
}

// testSharedTicks lets a and b take turns at the ticks and attempts of one job.
func testSharedTicks(t *testing.T, name string, a, b cli) {
	earlier, schedule := yearly(6), yearly(3)
	a.tick(t, earlier, "", name, "true").wait(t, 0)
	b.tick(t, earlier, "--skip-exit 3", name, "true").wait(t, 3)
	failing := a.tick(t, schedule, "", name, "sh", "-c", "cat; exit 1")
	failing.event(t, "started")
	standBy := b.tick(t, schedule, "--attempts 2", name, "false")
	standBy.event(t, "waiting")
	must(t, failing.stdin.Close())
	failing.wait(t, 1)
	standBy.wait(t, 1)
	a.tick(t, schedule, "--attempts 2", name, "true").wait(t, 73)
	shown := a.run(t, 66, "show --json", name).withField(t, "runs")
	checkFields(t, shown, jobFields)
	if runs := shown["runs"].([]any); len(runs) != 3 {
		t.Errorf("the runs are %v, want three", runs)
	}
}

// testHandOver passes a lock from a to b by a release, then by a revocation.
func testHandOver(t *testing.T, kind storeKind, base int64, a, b cli) {
	holder := a.hold(t, "job")
	b.run(t, 75, "run --no-wait job -- true")
	want := a.listed(t, "job")
	for _, got := range []object{b.listed(t, "job"), b.show(t, "job")} {
		checkFields(t, got, fmt.Sprintf("state=held token=%v fingerprint=%v", float64(holder.token(t)), want["fingerprint"]))
		checkFields(t, got["holder"], fmt.Sprintf("label=label-job pid=%v", float64(holder.cmd.Process.Pid)))
	}

	// The wait ends before Redis's fallback poll, so only a notification can succeed.
	waiter := b.start(t, "run --json --wait 20s job -- true")
	waiter.event(t, "waiting")
	if kind.has(queues) {
		pollCommand(t, "the waiter is counted", func() bool { return a.show(t, "job")["waiters"] == 1.0 })
	}
	holder.release(t)
	waiter.wait(t, 0)

	ttl := longTTL
	if !kind.has(revokeNotice) {
		ttl = 9 * time.Second
	}
	revoked := a.hold(t, "job", "--ttl", ttl.String())
	b.listed(t, "job")
	b.run(t, 0, "unlock --yes job")
	revoked.wait(t, 76)
	last := b.run(t, 0, "run --json job -- true")
	checkGrowing(t, base, []int64{holder.token(t), waiter.token(t), revoked.token(t), last.token(t)})

	// A nested run recognizes the other version's lock.
	a.run(t, 0, "run job --", b.bin, "run", "--no-wait", "job", "--", "true")
}

func testCounter(t *testing.T, base int64, workers ...cli) {
	const increment = `cd "$0" && n=$(cat count) && sleep 0.01 && echo $((n+1)) >count && echo $HOLDFAST_TOKEN >>tokens`
	dir, rounds := t.TempDir(), testutil.Rounds(t, 0, 25)
	must(t, os.WriteFile(filepath.Join(dir, "count"), []byte("0"), 0o600))
	if !sample.Full() {
		rounds /= 5
	}
	for range rounds {
		var running []*process
		for _, c := range workers {
			running = append(running, c.start(t, "run job -- sh -c", increment, dir))
		}
		for _, p := range running {
			p.wait(t, 0)
		}
	}
	if got, want := readFile(t, filepath.Join(dir, "count")), fmt.Sprintln(rounds*len(workers)); got != want {
		t.Errorf("count = %q, want %q", got, want)
	}
	var tokens []int64
	for text := range strings.FieldsSeq(readFile(t, filepath.Join(dir, "tokens"))) {
		tokens = append(tokens, parseInt(t, text))
	}
	checkGrowing(t, base, tokens)
}

func checkGrowing(t *testing.T, last int64, tokens []int64) {
	t.Helper()
	for _, token := range tokens {
		if token <= last {
			t.Fatalf("token %d follows %d", token, last)
		}
		last = token
	}
}
