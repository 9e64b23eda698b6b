package crontab

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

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
	shell, script := cmp.Or(j.Getenv("SHELL"), "/bin/sh"), j.Command
	switch {
	case !slices.Contains([]string{"sh", "ash", "bash", "dash", "ksh", "zsh"}, path.Base(shell)):
	case j.program() != "":
		script = "exec " + script
	case j.Run.FinishesOnStop:
		script = "trap : TERM INT; " + script
	}
	return []string{shell, "-c", script}
}

// CheckProgram returns an error if the job is a file that this machine cannot start. The shell would
// start all the same, and use up an attempt that another machine could make.
func (j *Job) CheckProgram() error {
	program := j.program()
	if !strings.Contains(program, "/") {
		return nil
	}
	if !isExecutable(program) {
		return fmt.Errorf("%s is missing or not executable", program)
	}
	words := interpreterOf(program)
	if len(words) == 0 {
		return nil
	}
	viaEnv := len(words) == 2 && path.Base(words[0]) == "env" && !strings.ContainsAny(words[1], "-/=")
	if !isExecutable(words[0]) || viaEnv && !j.hasProgram(words[1]) {
		return fmt.Errorf("the interpreter of %s, %q, was not found", program, strings.Join(words, " "))
	}
	return nil
}

// interpreterOf returns the words of a script's #! line.
func interpreterOf(script string) []string {
	f, err := os.Open(script)
	if err != nil {
		return nil // It may be executable all the same.
	}
	defer f.Close()
	head, _ := io.ReadAll(io.LimitReader(f, 256))
	line, _, _ := strings.Cut(string(head), "\n")
	if line, ok := strings.CutPrefix(line, "#!"); ok {
		return strings.Fields(line)
	}
	return nil
}
