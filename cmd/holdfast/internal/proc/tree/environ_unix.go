//go:build unix

package tree

import (
	"bytes"
	"os"
	"strconv"
	"time"
)

// execTimeout limits the wait for a process that is replacing its program.
const execTimeout = 250 * time.Millisecond

// FindByEnv finds one of the processes that was started with text in its environment. It tries
// the process likely before it lists the others. It finds none unless [CanList].
func (t Tree) FindByEnv(text string, likely int) (pid int, found bool) {
	if t.Contains(likely) && hasInEnv(likely, text) {
		return likely, true
	}
	return t.find(func(p process) bool { return hasInEnv(p.pid, text) })
}

func hasInEnv(pid int, text string) bool {
	for start := time.Now(); time.Since(start) < execTimeout; time.Sleep(time.Millisecond) {
		env, err := os.ReadFile("/proc/" + strconv.Itoa(pid) + "/environ")
		if bytes.Contains(env, []byte(text)) {
			return true
		}
		// An exec hides the environment for a moment, and cuts a read short.
		p, ok := lookUp(pid)
		if err != nil || !ok || p.exited || p.envSize == len(env) {
			return false
		}
	}
	return false
}
