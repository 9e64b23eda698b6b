//go:build unix

package tree

import (
	"cmp"
	"slices"
	"syscall"
	"time"
)

// Tree selects the processes of a command that descends from this process.
type Tree struct {
	Root        int   // the ancestor of the processes; 0 for this process
	Command     int   // 0 if unknown
	OwnGroup    bool  // the command leads a process group
	SkipDaemons bool  // omit processes in other sessions
	Helpers     []int // omitted, unlike their descendants
	Unrelated   []int // omitted with their descendants
}

type process struct {
	pid, parent, group, session int
	name                        string
	exited                      bool
	envSize                     int // in bytes; -1 if it is unknown, as during an exec
}

// AfterExit returns the tree of a command that has been reaped. Once its group is empty, the
// system can give its ID to a stranger.
func (t Tree) AfterExit() Tree {
	if syscall.Kill(t.Command, 0) != syscall.ESRCH {
		t.Command, t.OwnGroup = 0, false
	}
	return t
}

// Signal sends sig to each process once.
func (t Tree) Signal(sig syscall.Signal) {
	if t.OwnGroup {
		syscall.Kill(-t.Command, sig)
	}
	for _, p := range t.members() {
		if !t.inGroup(p) {
			syscall.Kill(p.pid, sig)
		}
	}
}

// Kill kills the processes, including any that are forked meanwhile. It waits until
// all have exited, even those that it may not signal.
func (t Tree) Kill() {
	for delay := time.Millisecond; ; delay = min(2*delay, time.Second) {
		t.Signal(syscall.SIGKILL)
		if t.Gone() {
			return
		}
		time.Sleep(delay)
	}
}

// Gone reports whether all processes have exited.
func (t Tree) Gone() bool { return len(t.List(func(Process) bool { return true })) == 0 }

// List returns the processes that match. The zero Process stands for those that the system hides.
func (t Tree) List(match func(Process) bool) []Process {
	found := t.find(match)
	if len(found) == 0 && t.OwnGroup {
		// The list of processes may hide those of other users.
		err := syscall.Kill(-t.Command, 0)
		unlisted := err == nil && !CanList()
		if err == syscall.EPERM || unlisted {
			return []Process{{}}
		}
	}
	return found
}

func (t Tree) find(match func(Process) bool) (found []Process) {
	// One scan can miss a process whose parent exits meanwhile.
	for scans := 0; scans < 2 && len(found) == 0; scans++ {
		for _, member := range t.members() {
			if p := (Process{PID: member.pid, Name: member.name}); match(p) {
				found = append(found, p)
			}
		}
	}
	return found
}

// Contains reports whether pid is one of the processes and has not exited.
func (t Tree) Contains(pid int) bool {
	if pid <= 0 {
		return false
	}
	if !CanList() {
		group, err := syscall.Getpgid(pid)
		return err == nil && (pid == t.Command || t.inGroup(process{group: group}))
	}
	p, ok := lookUp(pid)
	return ok && t.selects(p, lookUp)
}

func (t Tree) inGroup(p process) bool { return t.OwnGroup && p.group == t.Command }

func (t Tree) members() (found []process) {
	if !CanList() {
		if !t.OwnGroup && t.Contains(t.Command) {
			return []process{{pid: t.Command}}
		}
		return nil
	}
	find, seen := cachedLookUp(), map[int]bool{}
	// A process can fork and exit between the listing and its look-up, so list until none is new.
	for range maxListings {
		known := len(seen)
		for _, pid := range list() {
			if seen[pid] {
				continue
			}
			seen[pid] = true
			if t.skipsSessionOf(pid) {
				continue
			}
			if p, ok := find(pid); ok && t.selects(p, find) {
				found = append(found, p)
			}
		}
		if len(seen) == known {
			break
		}
	}
	return found
}

// maxListings ends a scan on a machine that starts processes all the time.
const maxListings = 8

// skipsSessionOf saves the look-up of most processes, which costs far more.
func (t Tree) skipsSessionOf(pid int) bool {
	if !t.SkipDaemons {
		return false
	}
	session, ok := sessionOf(pid)
	own, _ := sessionOf(0)
	return ok && session != own && session != t.Command
}

func cachedLookUp() func(pid int) (process, bool) {
	cache := map[int]process{}
	return func(pid int) (p process, ok bool) {
		if p, ok = cache[pid]; ok {
			return p, true
		}
		if p, ok = lookUp(pid); ok {
			cache[pid] = p
		}
		return p, ok
	}
}

// maxDepth ends a search for ancestors if reused process IDs form a cycle.
const maxDepth = 4096

func (t Tree) selects(p process, find func(pid int) (process, bool)) bool {
	self, found := find(syscall.Getpid())
	switch {
	case p.exited, slices.Contains(t.Helpers, p.pid):
		return false
	case t.inGroup(p):
		return true
	case !found: // Every process descends from ID 0.
		return false
	case t.SkipDaemons && p.session != self.session && p.session != t.Command:
		return false
	}
	root := cmp.Or(t.Root, self.pid)
	for depth, ok := 0, true; ok && depth < maxDepth && !slices.Contains(t.Unrelated, p.pid); depth++ {
		if p.parent == root {
			return true
		}
		p, ok = find(p.parent)
	}
	return false
}
