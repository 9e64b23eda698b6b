// Package enclosing knows the locks of the "holdfast run" commands that have started this process.
// Such a run waits for its job, so a job that waits for the run's lock would wait forever.
package enclosing

import (
	"context"
	"encoding/json"
	"os"
	"strings"
	"sync/atomic"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// Variable has a JSON list of all enclosing locks, outermost first.
const Variable = "HOLDFAST_HELD"

// One of these prefixes comes before a fingerprint in [Variable] if the command does not have the
// lock to itself. A separate field would not do: a nested run of v0.10.0 would ignore it, and use the
// hold as a mutex.
const (
	ReadPrefix   = "read:"
	PermitPrefix = "permit:"
)

// A Lock is the mutex, read lock or write lock of an enclosing run. The variable can outlast the
// run, and the run may use another store, so only the store can confirm it.
type Lock struct {
	Name        string
	Token       int64 // without the epoch
	Fingerprint string
	Shared      bool

	Absent atomic.Bool // the store has not confirmed it, and never will
}

// Describes reports whether h is the hold of l.
func (l *Lock) Describes(h driver.Holding) bool {
	return h.Kind != driver.Permit && h.Token == l.Token && ownerid.Fingerprint(h.Owner) == l.Fingerprint
}

// Locks returns the locks in the environment, except permits. It ignores a malformed variable.
func Locks() (locks []*Lock) {
	var entries []struct {
		Name, Owner string
		Token       int64
	}
	if json.Unmarshal([]byte(usertext.Value(os.Getenv(Variable))), &entries) != nil {
		return nil
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Owner, PermitPrefix) {
			fingerprint, shared := strings.CutPrefix(e.Owner, ReadPrefix)
			locks = append(locks, &Lock{Name: e.Name, Token: e.Token, Fingerprint: fingerprint, Shared: shared})
		}
	}
	return locks
}

// Awaits reports whether a run is sure to keep its locks while another process of this machine
// lives. It does not wait for a daemon, which has its own session.
func Awaits(run, pid int) bool {
	if run <= 0 || pid <= 0 {
		return false
	}
	ofRun, ok := sessionOf(run)
	if !ok {
		return false
	}
	ofProcess, ok := sessionOf(pid)
	return ok && ofProcess == ofRun
}

type callerKey struct{}

// WithCaller returns the context of a call that an agent makes for a process of this machine.
func WithCaller(ctx context.Context, pid int) context.Context {
	return context.WithValue(ctx, callerKey{}, pid)
}

// Caller returns the process that was given to [WithCaller], or 0.
func Caller(ctx context.Context) int {
	pid, _ := ctx.Value(callerKey{}).(int)
	return pid
}
