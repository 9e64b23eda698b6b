// Package crontab reads the file of "holdfast cron".
package crontab

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/crontab/lint"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/ping"
	"github.com/holdfast-go/holdfast/internal/textfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/schedule"
)

// Limits of a crontab. Package textfile limits the size of its file.
const (
	maxJobs      = 10000
	maxVariables = 1000
	maxLineBytes = 32 << 10
	maxProblems  = 40 // that are reported
)

// A Job is one line of a crontab.
type Job struct {
	Options
	Name     string // GROUP/NAME
	Named    bool   // by --name
	Line     int
	Schedule *schedule.Schedule // nil for @reboot
	Command  string
	Env      []string  // the file's variables before Line, as NAME=VALUE
	Ping     *ping.URL // nil without --ping
}

// Getenv returns the value that the file gives a variable for this job, or "".
func (j *Job) Getenv(name string) string {
	value, _ := j.ownVariable(name)
	return value
}

func (j *Job) ownVariable(name string) (value string, ok bool) {
	prefix := name + "="
	for _, variable := range slices.Backward(j.Env) {
		if value, ok := strings.CutPrefix(variable, prefix); ok {
			return value, true
		}
	}
	return "", false
}

// A Problem is an error or a warning about a line. Its text repeats no value, and of a command
// only the name of a program.
type Problem struct {
	Line    int
	Text    string
	Warning bool
}

// A File is a parsed crontab.
type File struct {
	Jobs     []*Job
	Reboot   []*Job    // the lines with @reboot, which have no schedule and count as having --each
	Problems []Problem // in the order of their lines; the last says if there are more than a few dozen
}

// Valid reports whether all problems are warnings.
func (f *File) Valid() bool {
	return !slices.ContainsFunc(f.Problems, func(p Problem) bool { return !p.Warning })
}

// Config is what the command line says about a crontab.
type Config struct {
	Group    string
	Defaults Options
	Store    string // the URL of the daemon's store; "" if that is not known
}

// Read returns the content of a file for [Parse].
func Read(path string) (string, error) {
	f, err := os.Open(path)
	if err != nil {
		return "", err
	}
	defer f.Close()
	content, err := textfile.ReadAll(f)
	if err != nil {
		return "", err
	}
	if before, _, found := strings.Cut(textfile.Decode(content), "\x00"); found { // as in UTF-16 without its mark
		return "", fmt.Errorf("line %d has a zero byte; save the file as UTF-8", len(textfile.Lines(before)))
	}
	return content, nil
}

type parser struct {
	File
	Config
	lines     []string
	isUTF8    bool // the whole file
	line      int  // from 1
	skipTo    int  // the last line of a value that spans lines
	env       []string
	values    map[string]string // of env
	zone      string            // the value of CRON_TZ
	directive *directive        // for the next job; may be nil

	errors, warnings []Problem
	lint             *lint.Checker
	checkedShell     bool // the default one

	names     map[string]int // the line of each job
	users     map[string]string
	schedules map[string]*schedule.Schedule
	zones     map[string]*time.Location
}

// Parse parses the undecoded content of a file, and checks whether this machine can start its jobs.
func Parse(content string, c Config) *File {
	p := &parser{
		Config: c, lines: textfile.Lines(textfile.Decode(content)), values: map[string]string{}, names: map[string]int{}, users: map[string]string{},
		schedules: map[string]*schedule.Schedule{}, zones: map[string]*time.Location{},
	}
	p.lint = lint.New(p.lookupEnv)
	p.isUTF8 = utf8.ValidString(content)
	for p.line = 1; p.line <= len(p.lines) && len(p.errors) <= maxProblems; p.line = max(p.line, p.skipTo) + 1 {
		line, err := p.readLine(p.lines[p.line-1])
		if err != nil { // The next lines may be the rest of a secret, and the remedy covers them.
			p.fail(p.line, err)
			p.directive = nil
			break
		}
		if err := p.parseLine(line); err != nil {
			p.fail(p.line, err)
		}
		if len(p.Jobs)+len(p.Reboot) > maxJobs || len(p.env) > maxVariables {
			p.fail(p.line, fmt.Errorf("the file is too long; use at most %d jobs and %d variables", maxJobs, maxVariables))
			break
		}
	}
	if p.directive != nil {
		p.fail(p.directive.line, errors.New("no job follows these flags; put them on the line before their job"))
	}
	all := slices.Concat(p.errors, p.warnings) // Warnings must not displace an error.
	p.Problems = all[:min(len(all), maxProblems)]
	slices.SortStableFunc(p.Problems, func(a, b Problem) int { return a.Line - b.Line })
	if len(all) > maxProblems {
		p.Problems = append(p.Problems, Problem{all[maxProblems].Line, "this line and maybe others have further problems, which are not shown", true})
	}
	return &p.File
}

func (p *parser) fail(line int, err error) {
	p.errors = append(p.errors, Problem{Line: line, Text: err.Error()})
}

func (p *parser) warnf(format string, args ...any) { p.warnAt(p.line, format, args...) }

func (p *parser) warnAt(line int, format string, args ...any) {
	if !p.tooManyWarnings() {
		p.warnings = append(p.warnings, Problem{line, fmt.Sprintf(format, args...), true})
	}
}

func (p *parser) tooManyWarnings() bool { return len(p.warnings) > maxProblems }

func (p *parser) parseLine(line string) error {
	switch {
	case line == "":
		return nil
	case len(line) > maxLineBytes:
		return fmt.Errorf("the line has %d bytes; use at most %d", len(line), maxLineBytes)
	case line[0] == '#':
		text := usertext.Clean(strings.TrimLeft(line, "#"))
		if !directiveForm().MatchString(text) && resemblesDirective(text) {
			p.warnf(`this line is only a comment; to give the next job flags, write them as in "# holdfast: --name report --attempts 2"`)
		}
		return p.parseComment(text)
	}
	if m := variableForm().FindStringSubmatch(line); m != nil {
		return p.setVariable(m[1], usertext.Clean(m[2]))
	}
	return p.parseJob(line)
}

func (p *parser) parseJob(line string) (err error) {
	job, name := &Job{Options: p.Defaults, Line: p.line, Env: slices.Clip(p.env)}, ""
	times, command := splitTimes(line)
	reboot := isReboot(times)
	if d := p.directive; d != nil {
		job.Options, job.Ping, name = d.Options, d.ping, d.name
		p.directive = nil
		p.warnAboutIdleFlags(d, reboot)
		if d.has("ping") && (d.Each || reboot) {
			return errPingOnEach
		}
	}
	list := &p.Jobs
	if reboot {
		list, job.Each, job.Overlap = &p.Reboot, true, false
	} else if job.Schedule, err = p.parseTimes(times, command); err != nil {
		return err
	}
	if err := p.setCommand(job, command); err != nil {
		return err
	}
	job.Named = name != ""
	if !job.Named {
		name = defaultName(p.zone, times, job.Command)
	}
	job.Name = p.Group + "/" + name
	if first, ok := p.names[job.Name]; ok {
		return fmt.Errorf(`line %d already has the job %q; give one of them another name with "# holdfast: --name NAME"`, first, job.Name)
	}
	*list, p.names[job.Name] = append(*list, job), p.line
	return nil
}
