//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"errors"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// v0.9.0 knows nothing of the pause after a restart, but takes a stand-in for an ordinary hold.
func TestReleaseRespectsAStandIn(t *testing.T) {
	t.Parallel()
	bin := v090.command(t)
	for _, layout := range []string{"hash", "string"} {
		t.Run(layout, func(t *testing.T) {
			t.Parallel()
			server := redistest.Start(t, redistest.Spec{})
			url := "redis://" + server.Addr() + "?layout=" + layout
			lease, err := open(t, url, holdfast.Options{}).Mutex("job", nil).Lock(t.Context())
			must(t, err)
			server.Restart()
			testutil.Eventually(t, "the holder has placed a stand-in", func() bool { return server.Do("EXISTS", "job") == int64(1) })

			release := cli{bin, url}
			release.run(t, 75, "run --no-wait job -- true")
			if err := lease.Unlock(); !errors.Is(err, holdfast.ErrLost) {
				t.Errorf("Unlock: %v, want ErrLost", err)
			}
			release.run(t, 0, "run --wait 2s job -- true")
		})
	}
}
