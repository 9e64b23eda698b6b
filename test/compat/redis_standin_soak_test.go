//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Each version stays out of a lock that Redis has lost while a client of the other is at work.
func TestMixedStandIns(t *testing.T) {
	t.Parallel()
	for order, pair := range map[string][2]version{"release-first": {latest, current}, "current-first": {current, latest}} {
		for _, layout := range []string{"hash", "string"} {
			t.Run("redis-"+layout+"/"+order, func(t *testing.T) {
				t.Parallel()
				server := redistest.Start(t, redistest.Spec{})
				url := "redis://" + server.Addr() + "?layout=" + layout
				rival := cli{pair[1].command(t), url}
				holder := cli{pair[0].program(t, "./test/compat/agent"), url}.start(t, "private job")
				holder.event(t, "acquired")
				server.Restart()
				testutil.Eventually(t, "the holder has placed a stand-in", func() bool { return server.Do("EXISTS", "job") == int64(1) })

				rival.run(t, 74, "run --wait 3s job -- true") // longer than the pause after a restart
				must(t, holder.stdin.Close())
				holder.wait(t, 1) // Its Unlock reports the loss.
				rival.run(t, 0, "run --wait 1m job -- true")
			})
		}
	}
}
