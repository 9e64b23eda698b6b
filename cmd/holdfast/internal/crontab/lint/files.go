package lint

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"strings"
)

// The errors of this file complete a sentence whose subject is the file.
var errNotFound = errors.New("was not found on this machine")

// defaultPath is what the usual shells search without PATH.
const defaultPath = "/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"

// Shell returns why the daemon cannot start a shell, or nil.
func Shell(shell string) error {
	if _, err := exec.LookPath(shell); err != nil && !errors.Is(err, exec.ErrDot) {
		return errNotFound
	}
	return nil
}

// Program returns why a file certainly cannot be started from the job's directory, or nil.
func (c *Checker) Program(shell, file string) error {
	switch {
	case c.transparent(shell):
		return c.checkProgram(file, ".", true)
	case Knows(shell) && strings.HasPrefix(file, "/"):
		return c.checkProgram(file, "", false)
	}
	return nil
}

// find returns the path of an executable file in PATH, or "".
func (c *Checker) find(name string) string {
	file, _ := c.search(name, ".")
	return file
}

// search returns no error if PATH has a directory that depends on an unknown dir.
func (c *Checker) search(name, dir string) (file string, err error) {
	list, set := c.lookupEnv("PATH")
	if !set {
		list = defaultPath
	}
	err = errNotFound
	for entry := range strings.SplitSeq(list, ":") {
		switch {
		case strings.HasPrefix(entry, "/"):
		case dir == "" || strings.HasPrefix(entry, "~"): // bash expands a tilde there.
			err = nil
			continue
		default:
			entry = dir + "/" + entry
		}
		if file = entry + "/" + name; c.executable(file) == nil {
			return file, nil
		}
	}
	return "", err
}

// checkName is like checkProgram for a name in PATH.
func (c *Checker) checkName(name, dir string) error {
	file, err := c.search(name, dir)
	switch {
	case file != "":
		return c.checkProgram(file, dir, true)
	case err != nil && dir != "" && c.executable(dir+"/"+name) == nil:
		return errors.New("is not in PATH; for the file in the job's directory, put ./ before it")
	}
	return err
}

func (c *Checker) executable(file string) error {
	err, known := c.programs[file]
	if known {
		return err
	}
	switch info, statErr := os.Stat(file); {
	case errors.Is(statErr, fs.ErrPermission):
		err = errors.New("is in a directory that this user cannot enter")
	case statErr != nil:
		err = errors.New("is missing on this machine")
	case !info.Mode().IsRegular():
		err = errors.New("is not a file")
	default:
		if _, err = exec.LookPath(file); err != nil {
			err = errors.New("is not executable; use chmod +x")
		}
	}
	c.programs[file] = err
	return err
}

// checkProgram also checks the #! line of a script.
func (c *Checker) checkProgram(file, dir string, pathKnown bool) error {
	if err := c.executable(file); err != nil {
		return err
	}
	line, known := c.interpreters[file]
	if !known {
		line = interpreterLine(file)
		c.interpreters[file] = line
	}
	words := strings.FieldsFunc(line, func(r rune) bool { return r == ' ' || r == '\t' })
	if len(words) == 0 || words[0][0] != '/' && dir == "" {
		return nil
	}
	missing, interpreter := words[0], words[0]
	if interpreter[0] != '/' {
		interpreter = dir + "/" + interpreter
	}
	if c.executable(interpreter) == nil {
		if len(words) != 2 || path.Base(words[0]) != "env" || strings.ContainsAny(words[1], "-/=") || !pathKnown {
			return nil
		}
		if _, err := c.search(words[1], dir); err == nil {
			return nil
		}
		missing = words[1]
	}
	if strings.HasSuffix(missing, "\r") {
		return errors.New("has Windows (CRLF) line ends; convert them to LF")
	}
	return MissingInterpreter(missing)
}

// MissingInterpreter is the error for a script whose #! line names a program that was not found.
type MissingInterpreter string

func (m MissingInterpreter) Error() string {
	return fmt.Sprintf("needs the interpreter %q, which %v", string(m), errNotFound)
}

// interpreterLine returns what follows #! in a script, or "" if it has no such line or a very long one.
func interpreterLine(script string) string {
	f, err := os.Open(script)
	if err != nil {
		return "" // It may be executable all the same.
	}
	defer f.Close()
	var head [256]byte
	n, _ := io.ReadFull(f, head[:])
	line, _, ended := strings.Cut(string(head[:n]), "\n")
	if rest, ok := strings.CutPrefix(line, "#!"); ok && (ended || n < len(head)) {
		return rest
	}
	return ""
}

// checkOutput returns why the shell cannot write a file. Unless the name is whole, it is only the
// start of one, up to a slash.
func checkOutput(name string, whole bool) error {
	target := name
	info, err := os.Stat(name)
	if err != nil || !whole {
		target = name[:strings.LastIndexByte(name, '/')+1]
		_, err = os.Stat(target)
	}
	switch {
	case err != nil:
		return errors.New("is in a directory that was not found on this machine")
	case !whole:
	case target == name && info.IsDir():
		return errors.New("is a directory")
	case !writable(target):
		return errors.New("cannot be written by this user")
	}
	return nil
}
