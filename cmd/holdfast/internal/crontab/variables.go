package crontab

import (
	"errors"
	"fmt"
	"os"
	"path"
	"runtime"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab/lint"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

var variableForm = lazyregexp.New(`^(?:export\s+)?["']?([A-Za-z_][\w.]*)["']?[\s\pZ]*=(.*)$`)

func (p *parser) setVariable(name, text string) error {
	value := usertext.Unquote(text)
	_, rest := cutWord(text)
	times, _ := splitTimes(rest)
	switch {
	case value == text && (strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "'")):
		if p.skipValue(text) {
			return fmt.Errorf("the value of %s spans lines; write it on one, or set it in the environment of holdfast cron", name)
		}
		return fmt.Errorf("the value of %s starts with a quote, so it must end with one; a comment needs a line of its own", name)
	case value == text && isSchedule(times):
		return fmt.Errorf("a job follows the value of %s; give each a line of its own, or quote the value", name)
	case name == "CRON_TZ":
		if _, err := p.loadZone(value); err != nil {
			return err
		}
		p.zone = value
	case name == "HOLDFAST_STORE" && p.Store != "" && value != p.Store:
		return errors.New("HOLDFAST_STORE differs from the store of holdfast cron; set it in that command's environment instead")
	case name == "SHELL" && strings.Contains(value, " -"):
		return errors.New("SHELL cannot have arguments; give only its path")
	case !p.tooManyWarnings():
		p.checkVariable(name, value, text)
	}
	if len(p.Jobs) > 0 && strings.Trim(text, "=") == "" { // The name may be the end of a key in base64.
		p.warnf("this variable applies only to the jobs after this line")
	} else if len(p.Jobs) > 0 {
		p.warnf("%s applies only to the jobs after this line", name)
	}
	p.env, p.values[name] = append(p.env, name+"="+value), value
	return nil
}

// skipValue skips the further lines of a value with an open quote, so that no message repeats them.
func (p *parser) skipValue(text string) (spansLines bool) {
	quote := text[:1]
	if strings.Contains(text[1:], quote) {
		return false
	}
	for i, line := range p.lines[p.line:] {
		if times, _ := splitTimes(usertext.Clean(line)); len(times) > 0 && isSchedule(times) {
			break
		}
		if strings.Count(line, quote)%2 == 1 {
			p.skipTo = p.line + i + 1
			return true
		}
	}
	return false
}

// lookupEnv returns a variable of the next job.
func (p *parser) lookupEnv(name string) (string, bool) {
	if value, ok := p.values[name]; ok {
		return value, true
	}
	return os.LookupEnv(name)
}

// ignoredVariables are those of other crons, with what applies instead.
var ignoredVariables = map[string]string{
	"MAILTO":            "the jobs' output goes to that of holdfast cron",
	"MAILFROM":          "holdfast cron sends no mail",
	"RANDOM_DELAY":      "each job starts at its tick",
	"START_HOURS_RANGE": "each job starts at its tick",
}

var (
	reference      = lazyregexp.New("(^|[\\s\":/])\\$[{(A-Z]|^\"?`.+`")
	tilde          = lazyregexp.New(`(^|:)~(/|$)`)
	secondVariable = lazyregexp.New(`^[^\s=-][^\s=]*\s+(?:export\s+)?[A-Z][A-Z\d_]*=`)
)

// checkVariable warns about a variable. The text is its value with any quotes.
func (p *parser) checkVariable(name, value, text string) {
	unquoted := value == text
	switch meant := p.meantVariable(name, value); {
	case name == "HOLDFAST_STORE" && p.Store == "":
		p.warnf("HOLDFAST_STORE does not select the store here; give holdfast cron the same URL")
	case name == "SHELL" && value != "" && runtime.GOOS != "windows" && lint.Shell(value) != nil:
		p.warnf("SHELL was not found on this machine")
	case name == "SHELL" && (path.Base(value) == "nologin" || path.Base(value) == "false"):
		p.warnf("this SHELL runs no command; use /bin/sh")
	case ignoredVariables[name] != "" && value != "":
		p.warnf("%s has no effect, because %s", name, ignoredVariables[name])
	case name == "TZ" && p.zone == "":
		p.warnf("TZ applies only to the commands; set CRON_TZ before it for the zone of the schedules")
	case meant != "":
		p.warnf("%s means nothing to holdfast cron; did you mean %s?", name, meant)
	case reference().MatchString(text) && text[0] != '\'':
		p.warnf("variables are not expanded in the value of %s, nor are commands; write it in full", name)
	case unquoted && tilde().MatchString(text):
		p.warnf("~ is not expanded in the value of %s; write it in full", name)
	case unquoted && strings.Contains(text, " #"):
		p.warnf("the # is part of the value of %s; a comment needs a line of its own", name)
	case unquoted && secondVariable().MatchString(text):
		p.warnf("the value of %s includes the next variable; give each a line of its own, or quote the value", name)
	case strings.IndexAny(text, "“”„‘’") == 0:
		p.warnf("the typographic quotes are part of the value of %s; type them again", name)
	case name == "HOME" && !isWorkingDirectory(value):
		p.warnf("HOME does not change the jobs' directory, as it does in cron; start holdfast cron there, or use cd in the commands")
	}
}

func isWorkingDirectory(dir string) bool {
	a, _ := os.Stat(dir)
	b, _ := os.Stat(".")
	return os.SameFile(a, b)
}
