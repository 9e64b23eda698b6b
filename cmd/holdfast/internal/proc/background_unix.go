//go:build unix

package proc

import (
	"os"
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// Background finds a process that has outlived the command and is not a daemon. It lists the
// machine's processes only if the watchdog has children and its last result is gone.
// It ignores the processes of the program except, which may be "".
func (c *Child) Background(except string) (_ Process, found bool) {
	if c.childless.Load() {
		return Process{}, false
	}
	t := c.ownProcesses()
	ignored := except != "" && tree.Name(c.background) == except
	if ignored || !t.Contains(c.background) {
		c.background, found = t.AnyBut(except)
		if !found {
			return Process{}, false
		}
	}
	return Process{PID: c.background, Name: tree.Name(c.background)}, true
}

// ownProcesses omits daemons, and the orphans of a program that ran holdfast with exec. One
// of those may be reading this process's output, so a wait for it would never end.
func (c *Child) ownProcesses() tree.Tree {
	t := c.tree(ExceptDaemons)
	if c.adopts.Load() {
		t.Root = c.watchdog.PID
	}
	return t
}

// ForwardToBackground is like Forward, for the processes that have outlived the command.
func (c *Child) ForwardToBackground(sig os.Signal) {
	switch n, _ := sig.(syscall.Signal); {
	case n == syscall.SIGTERM:
		clear(c.told) // The sender has chosen to repeat it.
		c.ownProcesses().Terminate(c.told, false)
	case !c.nested:
		c.forwardToGroup(n)
	case !isTerminalSignal(n):
		c.ownProcesses().Signal(n)
	}
}

// FindByEnv finds a process that is not a daemon and was started with text in its environment.
// It tries the process likely first. It is implemented only on Linux.
func (c *Child) FindByEnv(text string, likely int) (pid int, found bool) {
	return c.ownProcesses().FindByEnv(text, likely)
}

// Offspring returns a test for the processes that parent starts from now on, and their descendants.
// It may have children already, because a shell replaces itself with its last command. The test
// accepts nothing if the system does not list those.
func (c *Child) Offspring(parent int) func(pid int) bool {
	earlier, known := tree.ChildrenOf(parent)
	return func(pid int) bool { return known && tree.Tree{Root: parent, Unrelated: earlier}.Contains(pid) }
}
