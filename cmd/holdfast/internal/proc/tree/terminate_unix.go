//go:build unix

package tree

import (
	"bytes"
	"os"
	"slices"
	"strconv"
	"syscall"
)

// WatchdogName is the name of the process that is the parent of a run's job.
const WatchdogName = "lock-watchdog"

// WholeJobArg ends the arguments of a watchdog whose run forwards SIGTERM to the whole job, and not
// only to its command. A word could match a pkill for the command, and no descriptor that the
// watchdog is given has this number.
const WholeJobArg = "0"

// Told has the IDs of the processes that have had SIGTERM, and the negated ID of such a group.
type Told map[int]bool

// Terminate sends SIGTERM to the processes that are not in told, and adds them. It leaves the job
// of a nested run to that run, which forwards the signal. With onlyGroup, it omits the processes
// outside the command's group.
func (t Tree) Terminate(told Told, onlyGroup bool) {
	members := t.members()
	nested := nestedJobs(members)
	spared := func(p process) bool { return told[p.pid] || nested[p.pid] }
	groupTold := told[-t.Command]
	// One signal for the whole group also reaches processes that are hidden, or are just starting.
	if t.OwnGroup && !groupTold && !slices.ContainsFunc(members, func(p process) bool { return t.inGroup(p) && spared(p) }) {
		syscall.Kill(-t.Command, syscall.SIGTERM)
		groupTold = true
	}
	told[-t.Command] = true
	for _, p := range members {
		if spared(p) || t.inGroup(p) && groupTold || onlyGroup && !t.inGroup(p) {
			continue
		}
		syscall.Kill(p.pid, syscall.SIGTERM)
		told[p.pid] = true
	}
}

// nestedJobs returns the watchdogs among members, with the processes that their runs will signal.
func nestedJobs(members []process) map[int]bool {
	children := map[int][]process{}
	for _, p := range members {
		children[p.parent] = append(children[p.parent], p)
	}
	found := map[int]bool{}
	var add func(p process, depth int)
	add = func(p process, depth int) {
		found[p.pid] = true
		for _, child := range children[p.pid] {
			if depth > 0 && child.session == p.session {
				add(child, depth-1)
			}
		}
	}
	for _, p := range members {
		if p.name != WatchdogName {
			continue
		}
		if args, _ := os.ReadFile("/proc/" + strconv.Itoa(p.pid) + "/cmdline"); bytes.HasSuffix(args, []byte("\x00"+WholeJobArg+"\x00")) {
			add(p, maxDepth)
		} else {
			add(p, 1)
		}
	}
	return found
}
