package crontab

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"path"
	"runtime"
	"slices"
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab/lint"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

var (
	userName      = lazyregexp.New(`^[a-z_][a-z\d_-]*$`)
	trailingFlags = lazyregexp.New(`\s#\s*holdfast:\s*-`)
	commonUsers   = []string{"root", "nobody", "www-data"}
	shellWords    = strings.Fields("case cd command echo eval exec exit export for if printf set source test time trap ulimit umask until while")
)

// setCommand takes the text after a job's schedule.
func (p *parser) setCommand(j *Job, text string) error {
	if word, rest := cutWord(text); p.isUserColumn(j, text) && p.userID(word) == strconv.Itoa(os.Geteuid()) {
		text = rest
	}
	j.Command = strings.ReplaceAll(text, `\%`, "%")
	switch word, _ := cutWord(text); {
	case word == "" || word[0] == '#':
		return errors.New("the line has no command")
	case strings.HasSuffix(text, ` \`):
		return errors.New("a job cannot continue on the next line; join the lines")
	case trailingFlags().MatchString(text):
		return errors.New(`"# holdfast:" needs a line of its own, before the job`)
	case strings.HasPrefix(word, "--"):
		return errors.New(`the command starts with a flag; put a job's flags on the line before it, after "# holdfast:"`)
	case strings.ContainsAny(word[:1], ",-"):
		return errors.New("the command starts like a part of the schedule; remove the spaces within a field")
	case p.isUserColumn(j, text):
		return fmt.Errorf("%q is a user, as in /etc/crontab; start holdfast cron as that user, because all jobs run as the daemon's user", word)
	}
	if !p.tooManyWarnings() {
		p.checkCommand(j, text)
	}
	return nil
}

// isUserColumn reports whether text starts with a user. Its result must never change, because it
// decides what a released crontab runs: for the user node, "node app.js" is a command.
func (p *parser) isUserColumn(j *Job, text string) bool {
	word, rest := cutWord(text)
	common := slices.Contains(commonUsers, word)
	if rest == "" || !userName().MatchString(word) || slices.Contains(shellWords, word) || !common && p.userID(word) == "" || j.hasProgram(word) {
		return false
	}
	next, _ := cutWord(rest)
	return common || strings.Contains(next, "/") || slices.Contains(shellWords, next) || j.hasProgram(next)
}

// resemblesUserColumn reports whether text starts with a user that [parser.isUserColumn] takes for a
// program, although another command seems to follow.
func (p *parser) resemblesUserColumn(j *Job, text string) bool {
	word, rest := cutWord(text)
	if rest == "" || !userName().MatchString(word) || slices.Contains(shellWords, word) {
		return false
	}
	isUser := slices.Contains(commonUsers, word) || p.userID(word) != ""
	if !isUser || !j.hasProgram(word) {
		return false
	}
	switch next, _ := cutWord(rest); {
	case slices.Contains(subcommands, next):
		return false
	case slices.Contains(shellWords, next), commandStart().MatchString(next):
		return true
	case !strings.Contains(next, "/"):
		return j.hasProgram(next)
	case lint.IsInterpreter(word): // Its script may be executable too.
		return lint.IsInterpreter(next) || path.Ext(next) == ".sh"
	default:
		_, err := exec.LookPath(next)
		return err == nil || inBinDirectory().MatchString(next)
	}
}

var (
	// subcommands are also programs or words of the shell, as in "git reset".
	subcommands    = strings.Fields("diff exec reset sync")
	commandStart   = lazyregexp.New(`^(?:[A-Z][A-Z\d_]*=|[.[{]$)`)
	inBinDirectory = lazyregexp.New(`^/(?:\S*/)?s?bin/[^/]+$`)
)

// userID returns "" for an unknown user.
func (p *parser) userID(name string) string {
	id, known := p.users[name]
	if !known {
		if u, err := user.Lookup(name); err == nil {
			id = u.Uid
		} else if name == "root" { // An image may lack /etc/passwd.
			id = "0"
		}
		p.users[name] = id
	}
	return id
}

// moreSchedule matches a time, a day, a zone or another schedule in place of a command.
var moreSchedule = lazyregexp.New(`(?i)^(?:(?:(?:at|on|every)\s+)?(?:\d\d?(?:[:.h]\d\d){0,2}\s*(?:[ap]m)?|(?:mon|tues?|wed(?:nes)?|thu(?:rs)?|fri|sat(?:ur)?|sun)(?:day)?)|` +
	`[*?][\d*?,/-]*|@\w+|UTC|GMT|(?:Africa|America|Asia|Australia|Europe|Pacific|Etc)/\w+)\s`)

// checkCommand warns about a command, whose text still has the backslash before each %.
func (p *parser) checkCommand(j *Job, text string) {
	shell := shellOf(p.values["SHELL"])
	if shell == defaultShell && !p.checkedShell && runtime.GOOS != "windows" {
		if p.checkedShell = true; lint.Shell(shell) != nil {
			p.warnf("%s was not found on this machine, so no job can start; install a shell, or set SHELL", shell)
		}
	}
	if word, _ := cutWord(text); moreSchedule().MatchString(text) && (word == "at" || !j.hasProgram(word)) {
		p.warnf(`the command starts like a part of a schedule; put the time into five fields, as in "0 3 * * MON", and the zone into CRON_TZ`)
		return
	}
	if word, _ := cutWord(text); p.resemblesUserColumn(j, text) {
		remedy := "remove it"
		if p.userID(word) != strconv.Itoa(os.Geteuid()) {
			remedy = "start holdfast cron as that user and remove it"
		}
		p.warnf("%q runs as a program, but is also a user; %s if it is a user column, or else write the program's path", word, remedy)
		return
	}
	percent := strings.IndexByte(strings.ReplaceAll(text, `\%`, "_"), '%')
	for _, finding := range p.lint.Command(shell, j.Command, percent) {
		p.warnf("%s", finding)
	}
}
