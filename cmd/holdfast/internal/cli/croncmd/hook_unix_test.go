//go:build unix

package croncmd

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/output"
)

func TestHangingHookNeitherBlocksNorPilesUp(t *testing.T) {
	var log bytes.Buffer
	cmd := &command{out: output.NewPrinter(&log), onFailure: "sleep 600"}
	h := cmd.startHook(200 * time.Millisecond)
	for range 2 * maxQueuedHooks {
		h.notify("g/job", holdfast.RunInfo{Outcome: holdfast.RunFailed})
	}
	h.close()
	for _, want := range []string{"reports were waiting", "this replica is stopping"} {
		if !strings.Contains(log.String(), want) {
			t.Errorf("the log lacks %q", want)
		}
	}
}
