//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// The released calls of the current Node client work under the agent of the latest release.
func TestNodeClientUnderReleasedAgents(t *testing.T) {
	t.Parallel()
	testutil.NeedCommand(t, "node")
	bin := latest.command(t)
	for _, kind := range []storeKind{sqliteKind, hashKind} {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			path := "PATH=" + filepath.Dir(bin) + ":" + os.Getenv("PATH")
			cli{"env", kind.url(t)}.run(t, 0, "", path, bin, "agent", "--", "node", "../../clients/node/test/client.test.mjs")
		})
	}
}
