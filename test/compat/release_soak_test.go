//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// buildRelease compiles the command of the latest release.
func buildRelease(t *testing.T) string {
	t.Helper()
	return build(t, releaseTree(t))
}

// releaseTree returns a directory with the source of the latest release.
func releaseTree(t *testing.T) string {
	t.Helper()
	return sourceTree(t, releaseCommit(t))
}

// sourceTree returns a directory with the source of a commit.
func sourceTree(t *testing.T, commit string) string {
	t.Helper()
	testutil.NeedCommand(t, "git")
	tree := t.TempDir()
	if exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		testutil.Missing(t, "commit; run: git fetch origin "+commit)
	}
	archive := filepath.Join(tree, "source.tar")
	runTool(t, "git", "-C", moduleRoot, "archive", "-o", archive, commit)
	runTool(t, "tar", "-xf", archive, "-C", tree)
	return tree
}

func (p *process) token(t *testing.T) int64 {
	t.Helper()
	return int64(p.event(t, "acquired")["token"].(float64))
}

func TestReleaseCommand(t *testing.T) { testCommand(t, buildRelease(t)) }

func TestMixedVersions(t *testing.T) {
	releaseBin, currentBin := buildRelease(t), build(t, moduleRoot)
	for _, kind := range storeKinds {
		t.Run(kind.name, func(t *testing.T) {
			s := kind.start(t)
			release, current := cli{releaseBin, s.url}, cli{currentBin, s.url}
			seedCounter(t, release, s, "job", tokenBase)
			t.Run("release-holds", func(t *testing.T) { testHandOver(t, release, current) })
			t.Run("current-holds", func(t *testing.T) { testHandOver(t, current, release) })
			t.Run("counter", func(t *testing.T) { testCounter(t, release, current, release, current) })
		})
	}
}

// testHandOver passes a lock from a to b by a release, then by a revocation.
func testHandOver(t *testing.T, a, b cli) {
	first := a.hold(t, "job")
	b.run(t, 75, "run --no-wait job -- true")
	want := a.listed(t, "job")
	for _, got := range []object{b.listed(t, "job"), b.show(t, "job")} {
		checkFields(t, got, fmt.Sprintf("state=held token=%v fingerprint=%v", float64(first.token(t)), want["fingerprint"]))
		checkFields(t, got["holder"], fmt.Sprintf("label=label-job pid=%v", float64(first.cmd.Process.Pid)))
	}

	// The wait ends before Redis's fallback poll, so only a notification can succeed.
	waiter := b.start(t, "run --json --wait 20s job -- true")
	waiter.event(t, "waiting")
	testutil.Eventually(t, "the waiter is counted", func() bool { return a.show(t, "job")["waiters"] == 1.0 })
	first.release(t)
	waiter.wait(t, 0)

	revoked := a.hold(t, "job")
	b.listed(t, "job")
	b.run(t, 0, "unlock --yes job")
	revoked.wait(t, 76)
	last := b.run(t, 0, "run --json job -- true")
	checkGrowing(t, []int64{first.token(t), waiter.token(t), revoked.token(t), last.token(t)})

	// A nested run recognizes the other version's lock.
	a.run(t, 0, "run job --", b.bin, "run", "--no-wait", "job", "--", "true")
}

func testCounter(t *testing.T, workers ...cli) {
	const increment = `cd "$0" && n=$(cat count) && sleep 0.01 && echo $((n+1)) >count && echo $HOLDFAST_TOKEN >>tokens`
	dir, rounds := t.TempDir(), testutil.Rounds(t, 0, 25)
	must(t, os.WriteFile(filepath.Join(dir, "count"), []byte("0"), 0o600))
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
		token, err := strconv.ParseInt(text, 10, 64)
		must(t, err)
		tokens = append(tokens, token)
	}
	checkGrowing(t, tokens)
}

func checkGrowing(t *testing.T, tokens []int64) {
	t.Helper()
	last := tokenBase
	for _, token := range tokens {
		if token <= last {
			t.Fatalf("token %d follows %d", token, last)
		}
		last = token
	}
}
