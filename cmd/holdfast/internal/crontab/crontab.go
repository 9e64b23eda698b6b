// Package crontab reads the file of "holdfast cron".
package crontab

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/schedule"
)

// Limits of a crontab. Package usertext limits the size of its file.
const (
	maxJobs      = 10000
	maxVariables = 1000
	maxLineBytes = 32 << 10
)

// A Job is one line of a crontab.
type Job struct {
	Options
	Name     string // GROUP/NAME
	Line     int
	Schedule *schedule.Schedule
	Command  string
	Env      []string // the file's variables before Line, as NAME=VALUE
}

// Getenv returns the value that the file gives a variable for this job, or "".
func (j *Job) Getenv(name string) string {
	for _, variable := range slices.Backward(j.Env) {
		if value, ok := strings.CutPrefix(variable, name+"="); ok {
			return value
		}
	}
	return ""
}

// A Problem is an error or a warning about a line. Its text never repeats a command or a value.
type Problem struct {
	Line    int
	Text    string
	Warning bool
}

// A File is a parsed crontab.
type File struct {
	Jobs     []*Job
	Problems []Problem // in the order of their lines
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

// Read reads and parses a file. Its error is only about reading.
func Read(path string, c Config) (*File, error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	content, err := usertext.ReadAll(f)
	if err != nil {
		return nil, err
	}
	if strings.Contains(usertext.Decode(content), "\x00") {
		return nil, errors.New("it is not a text file")
	}
	return Parse(content, c), nil
}

type parser struct {
	File
	Config
	line      int
	env       []string
	zone      string     // the value of CRON_TZ
	directive *directive // for the next job; may be nil

	names     map[string]int // the line of each job
	schedules map[string]*schedule.Schedule
	zones     map[string]*time.Location
}

// Parse parses the undecoded content of a file.
func Parse(content string, c Config) *File {
	p := &parser{Config: c, names: map[string]int{}, schedules: map[string]*schedule.Schedule{}, zones: map[string]*time.Location{}}
	for i, line := range usertext.Lines(content) {
		p.line = i + 1
		if err := p.parseLine(usertext.Clean(line)); err != nil {
			p.fail(p.line, err)
		}
		if len(p.Jobs) > maxJobs || len(p.env) > maxVariables || len(p.Problems) > 3*maxJobs {
			p.fail(p.line, fmt.Errorf("the file is too long; use at most %d jobs and %d variables", maxJobs, maxVariables))
			break
		}
	}
	if p.directive != nil {
		p.fail(p.directive.line, errors.New("no job follows these flags; put them on the line before their job"))
	}
	slices.SortStableFunc(p.Problems, func(a, b Problem) int { return a.Line - b.Line })
	return &p.File
}

func (p *parser) fail(line int, err error) {
	p.Problems = append(p.Problems, Problem{Line: line, Text: err.Error()})
}

func (p *parser) warnf(format string, args ...any) {
	p.Problems = append(p.Problems, Problem{p.line, fmt.Sprintf(format, args...), true})
}

var variableForm = lazyregexp.New(`^(?:export\s+)?["']?([A-Za-z_][\w.]*)["']?[\s\pZ]*=(.*)$`)

func (p *parser) parseLine(line string) error {
	switch {
	case line == "":
		return nil
	case len(line) > maxLineBytes:
		return fmt.Errorf("the line has %d bytes; use at most %d", len(line), maxLineBytes)
	case line[0] == '#':
		return p.parseComment(usertext.Clean(strings.TrimLeft(line, "#")))
	}
	if m := variableForm().FindStringSubmatch(line); m != nil {
		return p.setVariable(m[1], usertext.Clean(m[2]))
	}
	return p.parseJob(line)
}

var reference = lazyregexp.New(`(^|[\s":/])\$[{(A-Z]`)

func (p *parser) setVariable(name, text string) error {
	value := usertext.Unquote(text)
	_, rest := cutWord(text)
	times, _ := splitTimes(rest)
	switch {
	case value == text && (strings.HasPrefix(text, `"`) || strings.HasPrefix(text, "'")):
		return fmt.Errorf("the value of %s starts with a quote, so it must end with one; a comment needs a line of its own", name)
	case value == text && isSchedule(times):
		return fmt.Errorf("a job follows the value of %s; give each a line of its own, or quote the value", name)
	case name == "CRON_TZ":
		if _, err := p.loadZone(value); err != nil {
			return err
		}
		p.zone = value
	case name == "HOLDFAST_STORE" && p.Store == "":
		p.warnf("HOLDFAST_STORE does not select the store here; give holdfast cron the same URL")
	case name == "HOLDFAST_STORE" && value != p.Store:
		return errors.New("HOLDFAST_STORE differs from the store of holdfast cron; set it in that command's environment instead")
	case name == "SHELL" && strings.Contains(value, " -"):
		return errors.New("SHELL cannot have arguments; give only its path")
	case name == "SHELL" && value != "" && !isExecutable(value):
		p.warnf("SHELL was not found on this machine")
	case name == "MAILTO" && value != "":
		p.warnf("MAILTO has no effect, because the jobs' output goes to that of holdfast cron")
	case name == "TZ" && p.zone == "":
		p.warnf("TZ applies only to the commands; set CRON_TZ before it for the zone of the schedules")
	case reference().MatchString(text) && text[0] != '\'':
		p.warnf("variables are not expanded in the value of %s; write it in full", name)
	case value == text && strings.Contains(text, " #"):
		p.warnf("the # is part of the value of %s; a comment needs a line of its own", name)
	}
	if len(p.Jobs) > 0 {
		p.warnf("%s applies only to the jobs after this line", name)
	}
	p.env = append(p.env, name+"="+value)
	return nil
}

func (p *parser) parseJob(line string) (err error) {
	job, name := &Job{Options: p.Defaults, Line: p.line, Env: slices.Clip(p.env)}, ""
	if d := p.directive; d != nil {
		job.Options, name, p.directive = d.Options, d.name, nil
	}
	times, command := splitTimes(line)
	if job.Schedule, err = p.parseTimes(times, command); err != nil {
		return err
	}
	job.Command = strings.ReplaceAll(command, `\%`, "%")
	if err := p.checkCommand(job); err != nil {
		return err
	}
	if name == "" {
		name = defaultName(p.zone, times, job.Command)
	}
	job.Name = p.Group + "/" + name
	if first, ok := p.names[job.Name]; ok {
		return fmt.Errorf(`line %d already has the job %q; give one of them another name with "# holdfast: --name NAME"`, first, job.Name)
	}
	p.Jobs, p.names[job.Name] = append(p.Jobs, job), p.line
	return nil
}
