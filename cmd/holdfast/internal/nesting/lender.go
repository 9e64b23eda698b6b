package nesting

import (
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/task"
)

// A Job has the processes of an outer run's command.
type Job interface {
	// Contains reports whether pid is one of them and has not exited.
	Contains(pid int) bool
	// Offspring returns a test for the processes that parent starts from now on, and their descendants.
	Offspring(parent int) func(pid int) bool
	// FindByEnv finds one that was started with text in its environment, except a daemon or a sleep.
	// It tries the process likely first.
	FindByEnv(text string, likely int) (pid int, found bool)
}

// A Lender is the outer run's record of its nested runs. It admits one line of descendants
// at a time, except that readers share, and so do the runs of one pipeline. It is not safe for concurrent use.
type Lender struct {
	job       Job
	borrowers []int
	turns     []*turn
}

// A turn within the job lasts until the command that replaces its nested run has exited, with its
// background processes. Any other lasts while its run is connected. Nobody has to end a turn,
// so a killed run cannot keep one.
type turn struct {
	Request
	inJob    bool
	started  func(pid int) bool // whether the command has started that process
	exited   bool               // the command has exited
	leftover int                // then, the last process that was found to have the turn
}

// NewLender returns a Lender for the nested runs of job.
func NewLender(job Job) *Lender { return &Lender{job: job} }

// Answer replies to a request. It does not wait for the nested run.
func (l *Lender) Answer(r Request) {
	if r.turn == "" {
		r.reply <- []any{l.lend(r.pid)}
		return
	}
	l.turns = slices.DeleteFunc(l.turns, func(t *turn) bool { return t.turn == r.turn || l.isOver(t) })
	switch i := slices.IndexFunc(l.turns, func(t *turn) bool { return t.blocks(r) && !l.inOnePipeline(t, r) }); {
	case i < 0:
		l.turns = append(l.turns, &turn{Request: r, inJob: l.job.Contains(r.pid), started: l.job.Offspring(r.pid)})
		r.reply <- []any{true, 0, false}
	case l.turns[i].exited:
		r.reply <- []any{false, l.turns[i].leftover, true}
	default:
		r.reply <- []any{false, l.turns[i].pid, false}
	}
}

// lend reports whether the job will last until the process exits.
func (l *Lender) lend(pid int) bool {
	if !l.job.Contains(pid) {
		return false
	}
	l.borrowers = append(l.Borrowers(), pid)
	return true
}

// Borrowers returns the process IDs of the nested runs for which the outer run must keep its locks.
func (l *Lender) Borrowers() []int {
	l.borrowers = slices.DeleteFunc(l.borrowers, func(pid int) bool { return !l.job.Contains(pid) })
	return l.borrowers
}

func (l *Lender) isOver(t *turn) bool {
	if !t.inJob {
		return task.IsClosed(t.hungUp)
	}
	t.exited = t.exited || !l.job.Contains(t.pid)
	if !t.exited {
		return false
	}
	var found bool
	t.leftover, found = l.job.FindByEnv(t.turn, t.leftover)
	return !found
}

// inOnePipeline reports whether t is stalled until data flows between it and r, or whether data flows
// between t and a run that encloses r.
// All stages in between must have turns of the lock.
func (l *Lender) inOnePipeline(t *turn, r Request) bool {
	var stages, enclosing []pipes
	for _, other := range l.turns {
		if other.fingerprint != r.fingerprint {
			continue
		}
		stages = append(stages, other.pipes)
		if other.encloses(r) {
			enclosing = append(enclosing, other.pipes)
		}
	}
	connected := func(p pipes) bool { return p.feeds(t.pipes, stages) || t.pipes.feeds(p, stages) }
	writerNeedsIt := r.stalls.writer && t.pipes.feeds(r.pipes, stages)
	readerNeedsIt := r.stalls.reader && r.pipes.feeds(t.pipes, stages)
	needed := writerNeedsIt || readerNeedsIt || slices.ContainsFunc(enclosing, connected)
	return needed && !t.pipes.parallelTo(r.pipes)
}

// blocks reports whether r must wait for t, unless they are in one pipeline.
func (t *turn) blocks(r Request) bool {
	bothRead := t.shared && r.shared
	return t.fingerprint == r.fingerprint && !bothRead && !t.encloses(r)
}

// encloses reports whether r comes from the command of t.
func (t *turn) encloses(r Request) bool {
	if strings.HasPrefix(r.turn, t.turn+".") {
		return true
	}
	// A program in between may have passed on an older HOLDFAST_HELD.
	if !t.inJob || t.exited {
		return false
	}
	return r.pid == t.pid || t.started(r.pid)
}
