//go:build unix

package croncmd

import (
	"bytes"
	"os"
	"path/filepath"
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

func TestWatcherWaitsUntilTheFileIsStable(t *testing.T) {
	w := &watcher{path: filepath.Join(t.TempDir(), "crontab")}
	w.reset()
	for i, step := range []struct {
		content string
		changed bool
	}{{"a", false}, {"ab", false}, {"ab", true}, {"ab", false}, {"", false}, {"ab", false}, {"ab", false}} {
		if err := os.WriteFile(w.path, []byte(step.content), 0o644); err != nil {
			t.Fatal(err)
		}
		if got := w.changed(); got != step.changed {
			t.Errorf("in step %d, changed is %v", i, got)
		}
	}
}
