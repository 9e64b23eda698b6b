package locker

import (
	"testing"
	"testing/fstest"

	"github.com/holdfast-go/holdfast/internal/machine"
)

// TestMain hides the machine's real load, which would lengthen the pauses between retries.
func TestMain(m *testing.M) {
	machine.Root = fstest.MapFS{}
	m.Run()
}
