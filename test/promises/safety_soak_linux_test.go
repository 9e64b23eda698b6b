//go:build soak

package promises

import (
	"os"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/worker"
)

// namespacedProcess starts a helper process as PID 1 of a new PID namespace.
func (e *site) namespacedProcess() *worker.Process {
	e.Helper()
	attr := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	if os.Geteuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}}
	}
	p := worker.New(e, e.URL)
	p.Cmd.SysProcAttr = attr
	if err := p.Cmd.Start(); err != nil {
		testutil.Missing(e, "pid namespaces: "+err.Error())
	}
	if pid := p.Call("pid"); pid != "1" {
		e.Fatalf("the process has pid %s in its namespace, want 1", pid)
	}
	return p
}

// Liveness does not depend on process IDs, which can be equal or invisible across
// PID namespaces.
func TestB015LivenessWithoutProcessIDs(t *testing.T) {
	for name, start := range map[string]func(e *site) (a, b *worker.Process){
		"same pid":      func(e *site) (a, b *worker.Process) { return e.namespacedProcess(), e.namespacedProcess() },
		"invisible pid": func(e *site) (a, b *worker.Process) { return e.Process(), e.namespacedProcess() },
	} {
		inRealTime(t, waiting, name, func(e *site) {
			a, b := start(e)
			a.Want("ok", "lock k %v", e.Sec(10))
			if got := b.Call("try k %v", e.Sec(10)); !strings.HasPrefix(got, "held") {
				e.Errorf("b's try while a is running = %q, want held", got)
			}
			a.Kill()
			b.Send("lock k %v", e.Sec(10))
			e.Eventually(e.afterFailure(e.Sec(10)), "b acquires the lock after a is killed", func() bool {
				h := e.Holding("k")
				return h != nil && h.Client.PID == 1
			})
			if got := b.Reply(); got != "ok" {
				e.Errorf("b's lock after a was killed = %q, want ok", got)
			}
		})
	}
}
