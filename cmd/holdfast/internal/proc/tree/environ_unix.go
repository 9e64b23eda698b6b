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

// FindByEnv finds one of the processes that was started with text in its environment, and does more
// than sleep. It tries the process likely before it lists the others. It finds none unless [CanList].
func (t Tree) FindByEnv(text string, likely int) (pid int, found bool) {
	match := func(p Process) bool { return !p.OnlySleeps() && hasInEnv(p.PID, text) }
	if p, _ := lookUp(likely); t.Contains(likely) && match(Process{PID: likely, Name: p.name}) {
		return likely, true
	}
	if all := t.find(match); len(all) > 0 {
		return all[0].PID, true
	}
	return 0, false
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
