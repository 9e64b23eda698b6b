//go:build unix

package proc

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// Background returns the processes that have outlived the command, are not daemons, and match.
// It lists the machine's processes only if the watchdog has children.
func (c *Child) Background(match func(Process) bool) []Process {
	if c.childless.Load() {
		return nil
	}
	found := c.tree(ExceptDaemons).List(match)
	if len(found) > 0 && !tree.CanList() {
		if group := listGroup(c.pid); len(group) > 0 {
			return slices.DeleteFunc(group, func(p Process) bool { return !match(p) })
		}
	}
	return found
}

// listGroup asks ps for the members of a process group, on a system without Linux's /proc.
func listGroup(id int) (group []Process) {
	table, err := exec.Command("/bin/ps", "-A", "-o", "pgid=", "-o", "pid=", "-o", "comm=").Output()
	if err != nil {
		return nil
	}
	for row := range strings.Lines(string(table)) {
		if f := strings.Fields(row); len(f) >= 3 && f[0] == strconv.Itoa(id) {
			pid, _ := strconv.Atoi(f[1])
			group = append(group, Process{PID: pid, Name: filepath.Base(strings.Join(f[2:], " "))})
		}
	}
	return group
}

// ForwardToBackground is like Forward, for the processes that have outlived the command.
func (c *Child) ForwardToBackground(sig os.Signal) {
	switch n, _ := sig.(syscall.Signal); {
	case n == syscall.SIGTERM:
		clear(c.told) // The sender has chosen to repeat it.
		c.tree(ExceptDaemons).Terminate(c.told, false)
	case !c.nested:
		c.forwardToGroup(n)
	case !isTerminalSignal(n):
		c.tree(ExceptDaemons).Signal(n)
	}
}

// FindByEnv finds a process that was started with text in its environment, except a daemon or a sleep.
// It tries the process likely first. It is implemented only on Linux.
func (c *Child) FindByEnv(text string, likely int) (pid int, found bool) {
	return c.tree(ExceptDaemons).FindByEnv(text, likely)
}

// Offspring returns a test for the processes that parent starts from now on, and their descendants.
// It may have children already, because a shell replaces itself with its last command. The test
// accepts nothing if the system does not list those.
func (c *Child) Offspring(parent int) func(pid int) bool {
	earlier, known := tree.ChildrenOf(parent)
	return func(pid int) bool { return known && tree.Tree{Root: parent, Unrelated: earlier}.Contains(pid) }
}
