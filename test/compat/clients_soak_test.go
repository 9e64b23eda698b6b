//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The clients of the latest release pass their own tests under the current agent.
// The agent refuses relative paths, so Python's class RelativePaths is left out.
func TestReleaseClients(t *testing.T) {
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "npm")
	tree, bin := latest.tree(t), currentCommand(t)
	path := "PATH=" + filepath.Dir(bin) + ":" + os.Getenv("PATH")
	runTool(t, filepath.Join(tree, "scripts", "clients.sh"), "node")
	for client, command := range map[string][]string{
		"python": {"python3", "-m", "unittest", "discover", tree + "/clients/python/tests", "-k", "test_[!c]*", "-k", "test_client.*", "-k", "test_calls.[!R]*"},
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
		withAbsolutePaths(t, tree, "private"): "", "api": "", "arguments": "", "stuck": "", "escape": "", "nested": "",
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

// withAbsolutePaths copies a file of Node's tests, follows the upgrade step for SQLite's
// relative paths in it, and returns the copy's name.
func withAbsolutePaths(t *testing.T, tree, name string) string {
	file := func(name string) string { return filepath.Join(tree, "clients/node/test", name+".test.mjs") }
	source, err := os.ReadFile(file(name))
	servertest.Check(t, err)
	source = regexp.MustCompile(`"sqlite:(\w+)"`).ReplaceAll(source, []byte(`"sqlite:" + process.cwd() + "/$1"`))
	name += "-absolute"
	servertest.Check(t, os.WriteFile(file(name), source, 0o600))
	return name
}
