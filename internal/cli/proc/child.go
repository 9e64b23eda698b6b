package proc

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"syscall"

	"github.com/holdfast-go/holdfast/internal/cli/exit"
)

// Spec describes a command. The command inherits the standard streams.
type Spec struct {
	Path    string   // from LookPath
	Args    []string // including the command name
	Env     []string
	Inherit []*os.File // extra files that the command and its descendants keep open
	Nested  bool       // keep the command in this process's group
}

// Status is a change in the command's state. The zero value means no change.
type Status struct {
	Exited     bool
	Code       int            // the exit code as a shell reports it, if Exited
	StopSignal syscall.Signal // the signal that stopped the command, or 0
}

// PID returns the command's process ID.
func (c *Child) PID() int { return c.pid }

// Changes returns a channel that is ready when Reap should be called.
func (c *Child) Changes() <-chan os.Signal { return c.changes }

// LookPath finds a command as a shell would. Its errors carry a shell's exit codes.
func LookPath(name string) (string, error) {
	path, err := exec.LookPath(name)
	switch {
	case err == nil:
		return path, nil
	case errors.Is(err, exec.ErrDot):
		return "", exit.Errorf(exit.NotFound, "command %q was found only in the current directory; use ./%[1]s", name)
	case errors.Is(err, exec.ErrNotFound), errors.Is(err, fs.ErrNotExist):
		return "", exit.Errorf(exit.NotFound, "command %q was not found; check its spelling and PATH", name)
	case errors.Is(err, fs.ErrPermission):
		return "", exit.Errorf(exit.NotExecutable, "command %q is not executable; use chmod +x", name)
	}
	return "", exit.Errorf(exit.NotExecutable, "command %q cannot be executed: %v", name, errors.Unwrap(err))
}

// StartError converts an error from Start or Exec into a message and an exit code.
func StartError(name string, err error) error {
	switch {
	case errors.Is(err, syscall.ENOEXEC):
		return exit.Errorf(exit.NotExecutable, "command %q is not a program; start a script with a line such as #!/bin/sh", name)
	case errors.Is(err, fs.ErrNotExist):
		return exit.Errorf(exit.NotFound, "command %q or its #! interpreter was not found", name)
	}
	return exit.Errorf(exit.NotExecutable, "command %q did not start: %v", name, err)
}
