//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
)

// The clients of each release pass their own tests under the current agent.
func TestReleaseClients(t *testing.T) {
	t.Parallel()
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "npm")
	for _, v := range releasesSince(v040) {
		tree, bin := v.tree(t), currentCommand(t)
		path := "PATH=" + filepath.Dir(bin) + ":" + os.Getenv("PATH")
		runTool(t, filepath.Join(tree, "scripts", "clients.sh"), "node")
		for client, command := range map[string][]string{
			"python": {"python3", "-m", "unittest", "discover", tree + "/clients/python/tests"},
			"node":   {"node", tree + "/clients/node/test/client.test.mjs"},
		} {
			for _, kind := range []storeKind{sqliteKind, hashKind} {
				t.Run(string(v)+"/"+client+"/"+kind.name, func(t *testing.T) {
					t.Parallel()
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
