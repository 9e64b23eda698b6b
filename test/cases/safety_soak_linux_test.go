//go:build soak

package cases_test

import (
	"os"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
)

// namespacedProcess starts a helper process as PID 1 of a new PID namespace.
func (e *env) namespacedProcess() *process {
	e.Helper()
	attr := &syscall.SysProcAttr{Cloneflags: syscall.CLONE_NEWPID}
	if os.Geteuid() != 0 {
		attr.Cloneflags |= syscall.CLONE_NEWUSER
		attr.UidMappings = []syscall.SysProcIDMap{{ContainerID: os.Geteuid(), HostID: os.Geteuid(), Size: 1}}
		attr.GidMappings = []syscall.SysProcIDMap{{ContainerID: os.Getegid(), HostID: os.Getegid(), Size: 1}}
	}
	p, err := e.processWith(attr)
	if err != nil {
		testutil.Missing(e, "pid namespaces: "+err.Error())
	}
	if pid := p.call("pid -"); pid != "1" {
		e.Fatalf("the process has pid %s in its namespace, want 1", pid)
	}
	return p
}

// Liveness does not depend on process IDs, which can be equal or invisible across
// PID namespaces.
func TestB015LivenessWithoutProcessIDs(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(e *env) (a, b *process){
		"same pid":      func(e *env) (a, b *process) { return e.namespacedProcess(), e.namespacedProcess() },
		"invisible pid": func(e *env) (a, b *process) { return e.process(), e.namespacedProcess() },
	} {
		eachProcess(t, name, func(e *env) {
			a, b := start(e)
			a.must("lock k %v", e.sec(10))
			if got := b.call("try k %v", e.sec(10)); got != "held" {
				e.Errorf("b's try while a is running = %q, want held", got)
			}
			a.kill()
			b.send("lock k %v", e.sec(10))
			e.eventually(e.sec(10), "b acquires the lock after a is killed", func() bool {
				h := e.holding("k")
				return h != nil && h.Client.PID == 1
			})
			if got := b.reply(); got != "ok" {
				e.Errorf("b's lock after a was killed = %q, want ok", got)
			}
		})
	}
}
