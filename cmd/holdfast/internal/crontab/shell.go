package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab/lint"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// defaultShell is a variable for tests.
var defaultShell = "/bin/sh"

// shellOf returns the shell for a value of SHELL.
func shellOf(value string) string { return cmp.Or(value, defaultShell) }

// simpleCommand matches one program with its arguments and redirections.
var simpleCommand = lazyregexp.New(`^([\w./+-]+)(?:\s(?:>&|[^;&|])*)?$`)

// program returns the only program of the job's command, or "" if the shell has more to do.
func (j *Job) program() string {
	m := simpleCommand().FindStringSubmatch(j.Command)
	if m == nil || slices.Contains(shellWords, m[1]) || !strings.Contains(m[1], "/") && !j.hasProgram(m[1]) {
		return ""
	}
	return m[1]
}

// Argv returns the command line of the job's shell. A shell that waits for its program would die of
// a forwarded signal, and its exit code would replace the program's.
func (j *Job) Argv() []string {
	shell, script := shellOf(j.Getenv("SHELL")), j.Command
	switch {
	case !lint.Knows(shell):
	case j.program() != "":
		script = "exec " + script
	case j.Run.FinishesOnStop:
		script = "trap : TERM INT; " + script
	}
	return []string{shell, "-c", script}
}

// CheckProgram returns an error if this machine certainly cannot start the job. The shell would
// start all the same, and use up an attempt that another machine could make.
func (j *Job) CheckProgram() error {
	shell := shellOf(j.Getenv("SHELL"))
	if err := lint.Shell(shell); err != nil {
		return fmt.Errorf("its shell %w", err)
	}
	program := j.program()
	if !strings.Contains(program, "/") || strings.Contains(j.Command, "$(") || strings.Contains(j.Command, "`") { // A substitution runs first.
		return nil
	}
	err := lint.New(j.lookupEnv).Program(shell, program)
	if missing, ok := errors.AsType[lint.MissingInterpreter](err); ok {
		return fmt.Errorf("the interpreter of %s, %q, was not found", program, string(missing))
	} else if err != nil {
		return fmt.Errorf("%s %w", program, err)
	}
	return nil
}

func (j *Job) lookupEnv(name string) (string, bool) {
	if value, ok := j.ownVariable(name); ok {
		return value, true
	}
	return os.LookupEnv(name)
}

func (j *Job) hasProgram(name string) bool {
	return slices.ContainsFunc(filepath.SplitList(cmp.Or(j.Getenv("PATH"), os.Getenv("PATH"))), func(dir string) bool {
		_, err := exec.LookPath(cmp.Or(dir, ".") + "/" + name)
		return err == nil
	})
}
