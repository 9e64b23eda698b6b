//go:build unix

package promises

import (
	"context"
	"os"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Do and "holdfast run" hold the lock for the whole body, including a late commit,
// and provide a fencing token.
func TestB007CommitUnderTheLock(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		committed := 0
		entered := make(chan struct{})
		done := make(chan error, 1)
		go func() {
			done <- a.Mutex("row", e.TTL(10)).Do(context.Background(), func(_ context.Context, l *holdfast.Lease) error {
				close(entered)
				tx := committed + 1
				e.Sleep(e.Sec(0.2))
				committed = tx
				if l.Token() == 0 {
					e.Error("lease has no fencing token")
				}
				return nil
			})
		}()
		testutil.Receive(e, "the start of the body", entered)
		e.NoErr(b.Mutex("row", e.TTL(10)).Do(context.Background(), func(context.Context, *holdfast.Lease) error {
			committed++
			return nil
		}))
		e.NoErr(<-done)
		if committed != 2 {
			e.Errorf("the row is %d, want 2: an update was lost", committed)
		}
	})
	inRealTime(t, waiting, "command", func(e *site) {
		a := e.Run("row", "--", "sh", "-c", `
			n=$(cat "$1" 2>/dev/null || echo 0); : >"$1.begun"; sleep 0.2; echo $((n+1)) >"$1"; echo "$HOLDFAST_TOKEN"`, "sh", e.File("row"))
		e.Eventually(e.Sec(10), "a is in its transaction", func() bool {
			_, err := os.Stat(e.File("row.begun"))
			return err == nil
		})
		b := e.Run("row", "--", "sh", "-c", `n=$(cat "$1"); echo $((n+1)) >"$1"`, "sh", e.File("row"))
		b.WantExit(e.Sec(20), 0)
		a.WantExit(e.Sec(20), 0)
		if got := e.ReadFile("row"); got != "2\n" {
			e.Errorf("the row is %q, want 2: an update was lost", got)
		}
		if strings.TrimSpace(a.Stdout.String()) == "" {
			e.Error("HOLDFAST_TOKEN is empty")
		}
	})
}

// An unreachable store and a held lock produce different errors and exit codes.
func TestB159UnavailableDiffersFromHeld(t *testing.T) {
	eachStore(t, waiting, func(e *site) {
		a, b := e.Client(), e.Client()
		for _, netErr := range []error{nil, driver.ErrUnavailable} {
			b.Net.Partition(netErr)
			_, err := b.Mutex("k", e.TTL(8)).TryLock(context.Background())
			e.WantErr(err, holdfast.ErrUnavailable)
			e.WantNotErr(err, holdfast.ErrHeld)
			b.Net.Heal()
		}
		a.Lock("k", e.TTL(60))
		_, err := b.Mutex("k", e.TTL(8)).TryLock(context.Background())
		e.WantErr(err, holdfast.ErrHeld)
		e.WantNotErr(err, holdfast.ErrUnavailable)
	})
}
