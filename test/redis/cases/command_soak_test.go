//go:build soak && unix

package cases

import (
	"errors"
	"os"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/harness/scenario"
)

// With default flags, a crashed host blocks the job on other hosts for at most the
// default TTL.
func TestB051DefaultsSurviveADeadHost(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "command redis", redistest.Spec{Clock: true}, func(e *env) {
		a := e.Run("job", "--", "sh", "-c", `echo $$ >"$1"; exec sleep 1000`, "sh", e.File("pid"))
		child := e.WaitPIDs("pid", 1)[0]
		a.Signal(syscall.SIGKILL)
		_ = syscall.Kill(child, syscall.SIGKILL) // it may have exited already
		e.Run("--no-wait", "job", "--", "true").WantExit(e.Sec(20), 75)
		e.redis.Skew(scenario.DefaultTTL) // expire the hold without waiting
		e.Run("--no-wait", "job", "--", "true").WantExit(e.Sec(20), 0)
	})
}

func TestB159UnavailableDiffersFromHeld(t *testing.T) {
	t.Parallel()
	inOwnRedis(t, "command redis", redistest.Spec{}, func(e *env) {
		e.Client().Lock("k", e.TTL(60))
		e.Run("--no-wait", "k", "--", "touch", e.File("started")).WantExit(e.Sec(20), 75)
		e.redis.Freeze()
		unresponsive := e.Run("--no-wait", "free", "--", "touch", e.File("started"))
		unresponsive.WantExit(e.Sec(60), 69)
		e.redis.Kill()
		refused := e.Run("--no-wait", "free", "--", "touch", e.File("started"))
		refused.WantExit(e.Sec(60), 69)
		if _, err := os.Stat(e.File("started")); !errors.Is(err, os.ErrNotExist) {
			e.Error("a command was started without the lock")
		}
	})
}
