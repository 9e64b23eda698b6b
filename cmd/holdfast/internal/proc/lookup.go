package proc

import (
	"errors"
	"io/fs"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// LookPath finds a command as a shell would. Its errors carry a shell's exit codes.
func LookPath(name string) (string, error) {
	path, err := exec.LookPath(name)
	if errors.Is(err, exec.ErrDot) && runtime.GOOS != "windows" {
		err = nil // The user put a relative directory into PATH.
	}
	missing := errors.Is(err, exec.ErrNotFound) || errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR)
	switch {
	case err == nil && readFirstLine(path).passesCRToEnv():
		return "", crlfError(exit.NotFound, name)
	case err == nil:
		return path, nil
	case missing && isOwnEcho(name):
		return os.Executable()
	case missing && strings.HasSuffix(name, "\r"):
		return "", exit.Errorf(exit.NotFound, "command %q ends with a carriage return; convert the calling script's line ends to LF", name)
	case errors.Is(err, exec.ErrDot), missing && isRegular(name):
		return "", exit.Errorf(exit.NotFound, "command %q was found only in the current directory; use ./%[1]s", name)
	case missing && runtime.GOOS == "windows":
		return "", exit.Errorf(exit.NotFound, "command %q was not found in PATH; for shell syntax or a built-in command, use -- cmd /C COMMAND", name)
	case missing && (strings.ContainsAny(name, " \t\n|&;<>$`*=") || name == "cd" || name == "source"):
		return "", exit.Errorf(exit.NotFound, "command %q was not found; for shell syntax, use -- sh -c 'COMMAND'", name)
	case missing:
		return "", exit.Errorf(exit.NotFound, "command %q was not found; check its spelling and PATH", name)
	case errors.Is(err, fs.ErrPermission) && runtime.GOOS != "windows":
		return "", exit.Errorf(exit.NotExecutable, "command %q is not executable; use chmod +x", name)
	}
	return "", exit.Errorf(exit.NotExecutable, "command %q cannot be executed: %v", name, errors.Unwrap(err))
}

// Executable returns this program's path. It prefers one that still works after the
// file is replaced or removed.
func Executable() string {
	if self := "/proc/self/exe"; isRegular(self) {
		return self
	}
	path, err := os.Executable()
	if err != nil {
		path, _ = exec.LookPath(os.Args[0]) // Starting the watchdog reports a failure.
	}
	return path
}

func isRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// startError explains why a command that LookPath found did not start.
func startError(s Spec, err error) error {
	name, line := s.Args[0], readFirstLine(s.Path)
	words := line.interpreter()
	badFormat, missing := errors.Is(err, syscall.ENOEXEC), errors.Is(err, fs.ErrNotExist)
	switch {
	case badFormat && line.hasBOM():
		return exit.Errorf(exit.NotExecutable, "script %q starts with a byte order mark; save it as UTF-8 without one", name)
	case badFormat && line.isText() && line.endsWithCR():
		return crlfError(exit.NotExecutable, name)
	case badFormat:
		return exit.Errorf(exit.NotExecutable, "command %q is not a program for this system", name)
	case missing && len(words) == 1 && line.endsWithCR():
		return crlfError(exit.NotFound, name)
	case missing && len(words) > 0:
		return exit.Errorf(exit.NotFound, "interpreter %q of script %q was not found; correct the #! line", words[0], name)
	case missing && isRegular(s.Path):
		return exit.Errorf(exit.NotFound, "the loader of program %q was not found; use a build for this system", name)
	case missing:
		return exit.Errorf(exit.NotFound, "command %q no longer exists", name)
	}
	return exit.Errorf(exit.NotExecutable, "command %q did not start: %v", name, err)
}

func crlfError(code int, name string) error {
	return exit.Errorf(code, "script %q has Windows (CRLF) line ends; convert them to LF", name)
}
