//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// The clients of the latest release pass their own tests under the current agent.
func TestReleaseClients(t *testing.T) {
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "npm")
	tree, bin := latest.tree(t), currentCommand(t)
	path := "PATH=" + filepath.Dir(bin) + ":" + os.Getenv("PATH")
	runTool(t, filepath.Join(tree, "scripts", "clients.sh"), "node")
	for client, command := range map[string][]string{
		"python": {"python3", "-m", "unittest", "discover", tree + "/clients/python/tests"},
		"node":   {"node", tree + "/clients/node/test/client.test.mjs"},
	} {
		for _, kind := range []storeKind{sqliteKind, hashKind} {
			t.Run(client+"/"+kind.name, func(t *testing.T) {
				besideFewFleets(t) // A whole suite can use all processors too.
				agent := []string{path, "PYTHONPATH=" + tree + "/clients/python/src", bin, "agent", "--"}
				cli{"env", kind.url(t)}.run(t, 0, "", append(agent, command...)...)
			})
		}
	}
	// Python's tests include those with private agents. Node's start them only without a wrapper.
	const shared = "holdfast agent --"
	wrappers := map[string]string{
		"private": "", "api": "", "arguments": "", "stuck": "", "escape": "", "nested": "", "nest": "", "progress": "", "settings": "",
		"protocol": shared, "stream": shared, "outcome": shared, "handover": shared,
	}
	t.Run("node/redis", func(t *testing.T) {
		t.Parallel()
		server := "REDIS_URL=" + redistest.Start(t, redistest.Spec{}).URL()
		cli{"env", sqliteKind.url(t)}.run(t, 0, "", path, server, "node", tree+"/clients/node/test/redis.test.mjs")
	})
	for file, wrapper := range wrappers {
		t.Run("node/"+file, func(t *testing.T) {
			t.Parallel()
			command := append(strings.Fields(wrapper), "node", tree+"/clients/node/test/"+file+".test.mjs")
			inEmptyFolder := []string{path, "sh", "-c", `cd "$HOME" && exec "$@"`, "sh"}
			cli{"env", sqliteKind.url(t)}.run(t, 0, "", append(inEmptyFolder, command...)...)
		})
	}
}
