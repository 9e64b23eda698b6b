package proc

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// ErrMayHaveRun marks an error of [Start] after which the command may have run for a moment.
var ErrMayHaveRun = errors.New("the command may have run")

// Spec describes a command. The command inherits the descriptors that this process
// inherited.
type Spec struct {
	Path           string   // from LookPath
	Args           []string // including the command name
	Env            []string
	Inherit        []*os.File // extra files that the command and its descendants keep open
	Stdout, Stderr *os.File   // replace those of this process if both are set; only for Start on Unix
	Nested         bool       // keep the command in this process's group
	NoGroupSignals bool       // forward signals to the command alone
	Server         bool       // the command serves under an agent; see Status.Term, AllGone and Leave
	Deadline       time.Time  // when to kill the command even if this process is stopped; zero for never
}

// SetEnv returns env with a new value for one variable. It modifies env.
func SetEnv(env []string, name, value string) []string {
	env = slices.DeleteFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") })
	return append(env, name+"="+value)
}

// Status is a change in the command's state. The zero value means no change.
type Status struct {
	Exited     bool
	Code       int            // the exit code as a shell reports it, if Exited
	StopSignal syscall.Signal // the signal that stopped the command, or 0
	Expired    bool           // the deadline has passed, and the command is being killed
	Signal     syscall.Signal // the one that the watchdog has received for the command, or 0
	Unguarded  bool           // the watchdog died, so the caller must kill the command; no status follows

	// Term is set only with Spec.Server. The watchdog then leaves SIGTERM to the caller.
	Term Receivers
}

// A Process is one of a command's processes.
type Process = tree.Process

// Scope selects among the command and its descendants.
type Scope int

const (
	All           Scope = iota
	ExceptDaemons       // omits processes that have left the session
)

const maxSignal = 64

// Signaled reports whether an exit code stands for a signal.
func Signaled(code int) bool { return code > exit.SignalBase && code <= exit.SignalBase+maxSignal }

// PID returns the command's process ID.
func (c *Child) PID() int { return c.pid }

// Statuses returns a channel that receives the changes in the command's state.
func (c *Child) Statuses() <-chan Status { return c.statuses }
