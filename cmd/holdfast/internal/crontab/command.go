package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

var (
	userName      = lazyregexp.New(`^[a-z_][a-z\d_-]*$`)
	trailingFlags = lazyregexp.New(`\s#\s*holdfast:\s*-`)
	commonUsers   = []string{"root", "nobody", "www-data"}
	shellWords    = strings.Fields("case cd command echo eval exec exit export for if printf set source test time trap ulimit umask until while")
)

func (p *parser) checkCommand(j *Job) error {
	word, rest := cutWord(j.Command)
	switch {
	case word == "" || word[0] == '#':
		return errors.New("the line has no command")
	case strings.HasSuffix(j.Command, ` \`):
		return errors.New("a job cannot continue on the next line; join the lines")
	case trailingFlags().MatchString(j.Command):
		return errors.New(`"# holdfast:" needs a line of its own, before the job`)
	case strings.ContainsAny(word[:1], ",-"):
		return errors.New("the command starts like a part of the schedule; remove the spaces within a field")
	case rest == "" || !userName().MatchString(word) || slices.Contains(shellWords, word) || j.hasProgram(word):
		return nil
	}
	next, _ := cutWord(rest)
	beforeCommand := strings.Contains(next, "/") || slices.Contains(shellWords, next) || j.hasProgram(next)
	if _, err := user.Lookup(word); err == nil && beforeCommand || slices.Contains(commonUsers, word) {
		return fmt.Errorf("%q is a user, as in /etc/crontab; remove that column, because jobs run as the user of holdfast cron", word)
	}
	p.warnf("the command %q was not found on this machine; if it is a user, remove that column", word)
	return nil
}

func (j *Job) hasProgram(name string) bool {
	return slices.ContainsFunc(filepath.SplitList(cmp.Or(j.Getenv("PATH"), os.Getenv("PATH"))), func(dir string) bool {
		return isExecutable(cmp.Or(dir, ".") + "/" + name)
	})
}

func isExecutable(program string) bool {
	_, err := exec.LookPath(program)
	return err == nil
}
