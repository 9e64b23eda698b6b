//go:build unix

package cases_test

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/stall"
)

// paces are how long a second of a case lasts in real time: at first, and on a
// machine that stalls.
var paces = []time.Duration{time.Second / 4, time.Second, 4 * time.Second}

// inRealTime runs a case, and again at a slower pace if it failed while the
// machine stalled.
func inRealTime(t *testing.T, name string, f func(w *world)) {
	t.Helper()
	t.Run(name, func(t *testing.T) {
		t.Parallel()
		if testing.Short() {
			t.Skip("takes real time: not with -short")
		}
		stall.Run(t, paces, func(a testing.TB, second time.Duration) {
			w := &world{TB: a, second: second, slack: 8 * second, dir: t.TempDir()}
			w.apart(f)
		})
	})
}
