//go:build unix

package croncmd

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/duration"
)

// maxNamedJobs is the number of jobs that a line of the log names.
const maxNamedJobs = 10

// A stopLog says what a stopping daemon waits for.
type stopLog struct {
	children, rebooted *children // of the scheduled jobs, and of the @reboot lines
	running, stuck     []string  // the jobs, as last logged
}

// update logs the waits that have changed.
func (l *stopLog) update() {
	running, stuck := l.children.waits()
	lines, _ := l.rebooted.waits()
	running = append(running, lines...)
	if len(running) > 0 && !slices.Equal(running, l.running) {
		l.children.logf("stopping", "waiting for the running jobs: %s; another signal is forwarded to them", listJobs(running))
	}
	if len(stuck) > 0 && !slices.Equal(stuck, l.stuck) {
		l.children.logf("warning", "waiting for the store to record the outcome of %s, for up to two TTLs; "+
			"another signal ends that wait, and such a run may then count as interrupted", listJobs(stuck))
	}
	l.running, l.stuck = running, stuck
}

func listJobs(names []string) string {
	var quoted []string
	for _, name := range names[:min(len(names), maxNamedJobs)] {
		quoted = append(quoted, strconv.Quote(name))
	}
	text := strings.Join(quoted, ", ")
	if others := len(names) - len(quoted); others > 0 {
		text += fmt.Sprintf(" and %d more", others)
	}
	return text
}

// awaitHook closes the hook, and says so if that takes a while.
func (cmd *command) awaitHook(h *hook) {
	defer time.AfterFunc(time.Second, func() {
		cmd.logf("stopping", "waiting for the command of --on-failure, for up to %s; another signal leaves it %s",
			duration.Format(hookTimeout), duration.Format(hookGrace))
	}).Stop()
	h.close()
}
