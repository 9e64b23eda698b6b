//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// The clients of each release pass their own tests under the current agent.
func TestReleaseClients(t *testing.T) {
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "npm")
	for _, v := range releasesSince(v040) {
		tree, bin := v.tree(t), currentCommand(t)
		path := "PATH=" + filepath.Dir(bin) + ":" + os.Getenv("PATH")
		runTool(t, filepath.Join(tree, "scripts", "clients.sh"), "node")
		switch v {
		case v050:
			awaitRenewalBeforeClosingDescriptors(t, tree)
		case v060:
			expectWithdrawnAdoptionsToRelease(t, tree)
		}
		for client, command := range map[string][]string{
			"python": {"python3", "-m", "unittest", "discover", tree + "/clients/python/tests"},
			"node":   {"node", tree + "/clients/node/test/client.test.mjs"},
		} {
			for _, kind := range []storeKind{sqliteKind, hashKind} {
				t.Run(string(v)+"/"+client+"/"+kind.name, func(t *testing.T) {
					besideFewFleets(t) // A whole suite can use all processors too.
					agent := []string{path, "PYTHONPATH=" + tree + "/clients/python/src", bin, "agent", "--"}
					cli{"env", kind.url(t)}.run(t, 0, "", append(agent, command...)...)
				})
			}
		}
		if !v.has(v050) {
			continue
		}
		// Python's tests include those with private agents. Node's start them only without a wrapper.
		const shared = "holdfast agent --"
		wrappers := map[string]string{"private": "", "api": "", "protocol": shared}
		if v.has(v060) {
			maps.Copy(wrappers, map[string]string{"arguments": "", "stuck": "", "stream": shared, "outcome": shared, "handover": shared})
		}
		if v.has(v070) {
			t.Run(string(v)+"/node/redis", func(t *testing.T) {
				t.Parallel()
				server := "REDIS_URL=" + redistest.Start(t, redistest.Spec{}).URL()
				cli{"env", sqliteKind.url(t)}.run(t, 0, "", path, server, "node", tree+"/clients/node/test/redis.test.mjs")
			})
		}
		if v.has(v080) {
			wrappers["escape"] = ""
		}
		if v.has(v090) {
			wrappers["nested"] = ""
		}
		for file, wrapper := range wrappers {
			t.Run(string(v)+"/node/"+file, func(t *testing.T) {
				t.Parallel()
				command := append(strings.Fields(wrapper), "node", tree+"/clients/node/test/"+file+".test.mjs")
				inEmptyFolder := []string{path, "sh", "-c", `cd "$HOME" && exec "$@"`, "sh"}
				cli{"env", sqliteKind.url(t)}.run(t, 0, "", append(inEmptyFolder, command...)...)
			})
		}
	}
}

// expectWithdrawnAdoptionsToRelease corrects the two assertions of v0.6.0 that expect a withdrawn
// adoption to keep its lock. Nobody had a handle for such a lock, so it was stranded for its TTL.
func expectWithdrawnAdoptionsToRelease(t *testing.T, tree string) {
	for _, edit := range []struct{ file, old, new string }{
		{
			"clients/python/tests/test_handles.py",
			`.acquire)
        self.assertRaises(holdfast.HeldError, holdfast.lock("k", wait=0.1).acquire)

    def test_abandoned_adoption`,
			`.acquire)
        holdfast.lock("k", wait=15).acquire().release()

    def test_abandoned_adoption`,
		},
		{
			"clients/node/test/handover.test.mjs",
			`for (const name of ["abandoned", "aborted"]) await assertHeld(name);`,
			`for (const name of ["abandoned", "aborted"]) await holdfast.withLock(name, () => {}, { waitMs: 15_000 });`,
		},
	} {
		replaceInFile(t, filepath.Join(tree, edit.file), edit.old, edit.new)
	}
}

// awaitRenewalBeforeClosingDescriptors removes a race that v0.5.0's Python client has with any agent,
// also its own. A thread connects after the first grant, and may close a descriptor that the program
// has reused meanwhile. Later clients connect before the first grant.
func awaitRenewalBeforeClosingDescriptors(t *testing.T, tree string) {
	replaceInFile(t, filepath.Join(tree, "clients/python/tests/test_private.py"),
		`locks.lock("k").acquire().release()
            os.closerange(3, 100)`,
		`import time
            with locks.lock("k") as lease:
                left = lease.remaining()
                while left >= (left := lease.remaining()):
                    time.sleep(0.01)
            os.closerange(3, 100)`)
}

// replaceInFile replaces the first occurrence of old.
func replaceInFile(t *testing.T, path, old, replacement string) {
	t.Helper()
	text, err := os.ReadFile(path)
	must(t, err)
	must(t, os.WriteFile(path, []byte(strings.Replace(string(text), old, replacement, 1)), 0o644))
}
