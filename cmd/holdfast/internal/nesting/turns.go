package nesting

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// A BusyError says that another nested run of the lock has its turn.
type BusyError struct {
	Name     string
	PID      int  // 0 if the outer run has not replied in time
	Leftover bool // that run's command has exited, and PID is a process that it has left
}

func (e *BusyError) Error() string {
	switch {
	case e.PID == 0:
		return fmt.Sprintf("lock %q is held by an outer run that does not reply", e.Name)
	case e.Leftover:
		return fmt.Sprintf("lock %q is held by a background process of another nested run (pid %d)", e.Name, e.PID)
	}
	return fmt.Sprintf("lock %q is held by another nested run (pid %d)", e.Name, e.PID)
}

// Turns keeps a nested run apart from the other nested runs of its locks, except its ancestors, its
// descendants and the runs of its pipeline. It is not safe for concurrent use.
type Turns struct {
	loans   []Loan
	shared  bool
	pending []*claim // in byte order, so that runs with several names cannot deadlock
	taken   []*claim
}

// A claim is a nested run's side of a turn.
type claim struct {
	loan   Lock
	id     string // see Lock.Turn
	waited bool
	conn   net.Conn
}

// NewTurns returns the turns that a run needs for its loans. Take updates the loans.
func NewTurns(loans []Loan, shared bool) *Turns {
	const idSize = 13 // 65 bits
	t := &Turns{loans: loans, shared: shared}
	for _, loan := range loans {
		if !loan.readOnly() { // Otherwise there are only readers.
			t.pending = append(t.pending, &claim{loan: loan.Lock, id: loan.Turn + "." + rand.Text()[:idSize]})
		}
	}
	slices.SortFunc(t.pending, func(a, b *claim) int { return strings.Compare(a.loan.Name, b.loan.Name) })
	return t
}

// Take asks for the turns that are missing, and keeps those that it gets. It returns a [*BusyError]
// if it should be called again. An outer run that is out of reach gives no turns, and none is needed.
func (t *Turns) Take(ctx context.Context, client *holdfast.Client) error {
	for len(t.pending) > 0 {
		c := t.pending[0]
		if err := c.ask(ctx, t.shared); err != nil {
			return err
		}
		t.pending = t.pending[1:]
		if c.conn != nil {
			t.taken = append(t.taken, c)
		}
	}
	return t.refresh(ctx, client)
}

func (c *claim) ask(ctx context.Context, shared bool) error {
	var granted bool
	busy := &BusyError{Name: c.loan.Name}
	stalled := findStalls()
	request := []any{c.id, shared, pipeID(os.Stdin), pipeID(os.Stdout), stalled.writer, stalled.reader}
	conn, err := exchange(ctx, c.loan.fingerprint(), request, &granted, &busy.PID, &busy.Leftover)
	switch {
	case errors.Is(err, errNoLender) && c.waited:
		return lostInWait(c.loan.Name)
	case errors.Is(err, errNoLender):
		return nil
	case err == nil && granted:
		c.conn = conn
		return nil
	case err == nil:
		conn.Close()
	}
	c.waited = true
	return busy
}

// refresh verifies the loans again after a wait, if this run must follow them in the store.
func (t *Turns) refresh(ctx context.Context, client *holdfast.Client) error {
	waited := slices.ContainsFunc(t.taken, func(c *claim) bool { return c.waited })
	if !waited || AllLent(t.loans) {
		return nil
	}
	for i, loan := range t.loans {
		until, held, err := loan.verify(ctx, client)
		if err != nil {
			return err
		}
		if !held {
			return lostInWait(loan.Name)
		}
		t.loans[i].Until = until
	}
	return nil
}

func lostInWait(name string) error {
	return exit.Errorf(exit.Lost, "the outer run stopped holding lock %q during the wait for another nested run; the command did not run", name)
}

// Mark returns the entry o with this run's turn, if it has one for that lock.
func (t *Turns) Mark(o Lock) Lock {
	if i := slices.IndexFunc(t.taken, func(c *claim) bool { return c.loan == o }); i >= 0 {
		o.Turn = t.taken[i].id
	}
	return o
}

// Files returns descriptors for the command, which keep the turns if this process is killed.
// They stay open until this process exits.
func (t *Turns) Files() (files []*os.File) {
	if runtime.GOOS == "windows" { // The command dies with this process.
		return nil
	}
	for _, c := range t.taken {
		if f, err := c.conn.(*net.UnixConn).File(); err == nil {
			files = append(files, f)
		}
	}
	return files
}

// End ends the turns, even if a daemon has inherited their files.
func (t *Turns) End() {
	for _, c := range t.taken {
		c.conn.(*net.UnixConn).CloseWrite()
		c.conn.Close()
	}
}
