package locker

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/record"
)

var interpreter = lazyregexp.New(`^((ba|da|a|k|z)?sh|python|node|ruby|perl|php)[\d.]*$`)

// ProgramName returns the name of the program or script that argv runs. It uses only the names of
// files, because even a hash of the arguments would let a reader of the store guess a secret.
func ProgramName(argv []string) string {
	name := strings.TrimSuffix(filepath.Base(argv[0]), ".exe")
	if inner := innerCommand(name, argv[1:]); len(inner) > 0 {
		return ProgramName(inner)
	}
	if isShell(name) {
		return "sh" // $SHELL differs between machines.
	}
	return record.Cut(name, record.MaxProgram)
}

// innerCommand returns the command or script that a wrapper or an interpreter runs, or nil.
func innerCommand(name string, args []string) []string {
	for i, arg := range args {
		switch {
		case name == "holdfast" && arg == "--":
			return args[i+1:]
		case argtext.IsWrapper(name) && isProgram(arg):
			return args[i:]
		case !interpreter().MatchString(name) || strings.HasPrefix(arg, "-"):
		case isShell(name) && i > 0 && strings.HasSuffix(args[i-1], "c"):
			if words := argtext.CommandWords(arg); len(words) > 0 && isProgram(words[0]) {
				return words
			}
			return nil
		default:
			if info, err := os.Stat(arg); err == nil && info.Mode().IsRegular() {
				return args[i : i+1]
			}
			return nil
		}
	}
	return nil
}

func isShell(name string) bool {
	return strings.HasSuffix(name, "sh") && interpreter().MatchString(name)
}

// isProgram accepts any relative path, because a cd may precede it.
func isProgram(word string) bool {
	_, err := exec.LookPath(word)
	return err == nil || strings.HasPrefix(word, "./")
}

// OtherProgram returns a warning if run was of another program, and otherwise "".
func OtherProgram(run holdfast.RunInfo, program string) string {
	if !record.ProgramsDiffer(run.Program, program) {
		return ""
	}
	return fmt.Sprintf("that run was of another command, %q; give each job its own name", record.Cut(run.Program, record.MaxProgram))
}
