package clients

import (
	"os/exec"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

func TestNodeAgentsEndWithTheirWorkerThreads(t *testing.T) {
	const tests = "node " + nodeTests + "/workers.test.mjs"
	if !testutil.Soak {
		newSite(t, "redis").run("node --test-name-pattern 'no dead child|frees only' " + nodeTests + "/workers.test.mjs")
		return
	}
	t.Run("redis", func(t *testing.T) { newSite(t, "redis").run(tests) })
	t.Run("sqlite", func(t *testing.T) { newSite(t, "sqlite").run(tests) })
	t.Run("process 1", func(t *testing.T) {
		const container = "unshare --map-root-user --fork --kill-child --pid --mount-proc "
		if out, err := exec.Command("sh", "-c", container+"true").CombinedOutput(); err != nil {
			t.Skipf("no PID namespace: %v: %s", err, out)
		}
		// Only the second file system is writable, as in a container with a read-only root.
		newSite(t, "redis").run(container + `sh -ec 'mkdir -p /tmp/holdfast-agents-0
			mount -t tmpfs -o ro,mode=700 none /tmp/holdfast-agents-0; mount -t tmpfs none /dev/shm; exec ` + tests + `'`)
	})
}
