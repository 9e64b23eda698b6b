//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// The released calls of the current Python client work with the agent of the latest release.
func TestReleaseAgentsServePython(t *testing.T) {
	t.Parallel()
	testutil.NeedCommand(t, "python3")
	client := filepath.Join(moduleRoot, "clients", "python")
	bin := latest.command(t)
	for _, kind := range []storeKind{sqliteKind, hashKind} {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			cli{"env", kind.url(t)}.run(t, 0, "", "PATH="+filepath.Dir(bin)+":"+os.Getenv("PATH"), "PYTHONPATH="+client+"/src",
				bin, "agent", "--", "python3", "-B", "-m", "unittest", "discover", client+"/tests", "test_client.py")
		})
	}
}
