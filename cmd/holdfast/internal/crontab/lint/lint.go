// Package lint finds the mistakes in a job's shell command: text that the shell reads otherwise than
// it was meant, and programs that this machine cannot start.
//
// It starts no process. A shell's -n would be too slow for a large crontab, and SHELL may name a
// script. A finding repeats nothing of the command but the name of a program.
package lint

import (
	"errors"
	"fmt"
	"path"
	"path/filepath"
	"runtime"
	"strings"

	"mvdan.cc/sh/v3/syntax"
)

// A dialect is a family of shells.
type dialect int

const (
	foreign dialect = iota // nothing is known about its syntax
	dash
	busybox
	bash
	extended // has more syntax than the parser knows
)

var dialects = map[string]dialect{"sh": bash, "bash": bash, "dash": dash, "ash": busybox, "ksh": extended, "zsh": extended}

// Knows reports whether a shell has the syntax of sh.
func Knows(shell string) bool { return dialects[path.Base(shell)] != foreign }

// IsInterpreter reports whether a program takes a script as its argument.
func IsInterpreter(program string) bool { return interpreter().MatchString(path.Base(program)) }

// A Checker checks commands. It remembers what it has learned about files, and is not safe for
// concurrent use.
type Checker struct {
	lookupEnv    func(name string) (string, bool)
	programs     map[string]error  // by path
	interpreters map[string]string // by path
	dialects     map[string]dialect
	parser       *syntax.Parser
}

// New returns a Checker for jobs with the given environment, which may change between calls.
func New(lookupEnv func(name string) (string, bool)) *Checker {
	return &Checker{lookupEnv: lookupEnv, programs: map[string]error{}, interpreters: map[string]string{}, dialects: map[string]dialect{}}
}

func (c *Checker) getenv(name string) string {
	value, _ := c.lookupEnv(name)
	return value
}

func (c *Checker) dialectOf(shell string) dialect {
	d, known := c.dialects[shell]
	if known {
		return d
	}
	if d = dialects[path.Base(shell)]; path.Base(shell) == "sh" {
		switch target, _ := filepath.EvalSymlinks(shell); path.Base(target) {
		case "dash":
			d = dash
		case "busybox":
			d = busybox
		}
	}
	c.dialects[shell] = d
	return d
}

// transparent reports whether a shell is known to start a command in the job's own directory and
// environment. A start-up file can change both.
func (c *Checker) transparent(shell string) bool {
	switch name := path.Base(shell); {
	case dialects[name] == foreign, name == "zsh":
		return false
	case name == "bash":
		return c.getenv("BASH_ENV") == ""
	}
	return true
}

// Command returns the findings about a command. If it had a % without a backslash, percent is the
// offset of the first; otherwise it is negative.
func (c *Checker) Command(shell, command string, percent int) (findings []string) {
	d := c.dialectOf(shell)
	if d == foreign {
		return nil
	}
	if c.parser == nil {
		c.parser = syntax.NewParser(syntax.KeepComments(true))
	}
	file, err := c.parser.Parse(strings.NewReader(command), "")
	if err != nil {
		if _, posixErr := syntax.NewParser(syntax.Variant(syntax.LangPOSIX)).Parse(strings.NewReader(command), ""); posixErr == nil && d != bash {
			return nil
		}
		return describeSyntax(err, d)
	}
	if text := (&reading{command: command, dialect: d, percent: percent}).find(file); text != "" {
		return []string{text} // The programs would be those of the wrong reading.
	}
	if runtime.GOOS == "windows" { // The jobs will run elsewhere.
		return nil
	}
	s := &start{Checker: c, command: command, dialect: d, dir: "."}
	if !c.transparent(shell) {
		s.dir, s.envChanged = "", true
	}
	s.walk(file)
	return s.findings
}

// describeSyntax omits the parser's text, which quotes the command.
func describeSyntax(err error, d dialect) []string {
	parseErr, ok := errors.AsType[syntax.ParseError](err)
	switch {
	case ok && strings.Contains(parseErr.Text, "without closing quote"):
		return []string{fmt.Sprintf("the quote at byte %d of the command is not closed, so the shell will refuse it", parseErr.Pos.Offset()+1)}
	case d == extended:
		return nil
	case ok:
		return []string{fmt.Sprintf("the shell will find a syntax error near byte %d of the command; check its quotes, brackets and operators", parseErr.Pos.Offset()+1)}
	}
	return []string{"the command has the syntax of another shell; set SHELL to that"}
}
