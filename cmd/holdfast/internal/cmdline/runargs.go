package cmdline

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// readRun reads the arguments of a subcommand that runs a command. They have one of these
// forms:
//
//	[flags] NAME [flags] -- COMMAND [ARG...]
//	[flags] -- -NAME -- COMMAND [ARG...]
//	[flags] NAME COMMAND [ARG...]
//	[flags] NAME [flags] -c STRING
//	[flags] -c STRING NAME
func (l *commandLine) readRun() error {
	if err := l.readFlags(); err != nil {
		return err
	}
	dashes := l.skipDashes()
	switch {
	case len(l.rest) == 0 && !l.has("command"):
		return nil
	case len(l.rest) == 0:
		return exit.Usagef("missing lock name; put one before -c")
	case l.has("command") && !dashes && isFlag(l.rest[0]):
		return errWordsAfterString
	case dashes && !l.has("command") && (len(l.rest) < 2 || !strings.HasPrefix(l.rest[0], "-") || l.rest[1] != "--"):
		return l.missingName()
	case argtext.IsStoreURL(l.rest[0]) && !(isResourceURL(l.rest[0]) && endsName(l.rest[0], l.rest[1:])):
		return MisplacedURL("lock name")
	}
	l.takeOperands(1)
	before := len(l.flags)
	if err := l.readFlags(); err != nil {
		return err
	}
	if l.has("command") || !l.skipDashes() {
		if err := l.checkWithoutDashes(l.flags[before:]); err != nil {
			return err
		}
	}
	l.takeOperands(len(l.rest))
	return nil
}

// missingName returns the error for a "--" right after the flags, the last of which may have
// taken the name as its value.
func (l *commandLine) missingName() error {
	const text = "missing lock name; put one before --"
	if n := len(l.flags); n > 0 && !isFlag(l.flags[n-1]) {
		return exit.Usagef("%s (the word there is the value of --%s)", text, l.names[len(l.names)-1])
	}
	return exit.Usagef(text)
}

var errWordsAfterString = exit.Usagef("-c takes the whole command as one argument; quote the command and put -c last")

// checkWithoutDashes rejects a command without "--" before it if the line has another
// plausible meaning. In particular, if the lock name was omitted, the command would be
// taken for the name, and its arguments for flags and for the command.
func (l *commandLine) checkWithoutDashes(flagsAfterName []string) error {
	name, dashes := l.operands[0], slices.Index(l.rest, "--")
	switch {
	case len(l.rest) == 0 && !l.has("command") && slices.Contains(l.flags, "--help"):
		return nil
	case l.has("help"):
		return exit.Usagef("missing lock name or command; use %s NAME -- COMMAND", l.cmd.CommandPath())
	case l.has("command") && len(l.rest) > 0:
		return errWordsAfterString
	case l.has("command") && len(flagsAfterName) > 0 && isProgram(name):
		return exit.Usagef("%s could be the lock name or the command; use holdfast run NAME -- sh -c STRING", argtext.Quote(name))
	case len(l.rest) == 0:
		return nil
	case argtext.IsStoreURL(l.rest[0]):
		return MisplacedURL("command")
	case dashes > 0 && !isProgram(l.rest[0]) && !slices.ContainsFunc(l.rest[:dashes], isFlag):
		if l.has("also") {
			return exit.Usagef("unexpected %s before --; give each further lock name its own --also", argtext.Quote(l.rest[0]))
		}
		return exit.Usagef("expected one lock name before --, got %d words; quote a name that contains spaces", dashes+1)
	case isProgram(name) && filepath.Base(name) != filepath.Base(l.rest[0]):
		return exit.Usagef("%s could be the lock name or the command; use %s NAME -- COMMAND", argtext.Quote(name), l.cmd.CommandPath())
	case dashes > 0 || len(flagsAfterName) > 0:
		return exit.Usagef(`missing "--" before the command; if the command is %s, put -- before it`, argtext.Quote(l.rest[0]))
	}
	return nil
}

func isProgram(name string) bool {
	_, err := exec.LookPath(name)
	return err == nil
}

// endsName reports whether the words after a lock name start with "--" or a flag, and so
// not with a second name. After a URL that is an ordinary name, the command may follow at once.
func endsName(url string, words []string) bool {
	return len(words) > 0 && strings.HasPrefix(words[0], "-") || storeurl.Lookup(url).OrdinaryName && !slices.Contains(words, "--")
}
