package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// runFlags are the flags of "holdfast run" that a job can have.
var runFlags = []string{"attempts", "finishes-on-stop", "max-hold", "ttl", "kill-grace"}

// Options are the flags of a job. The command line gives their defaults.
type Options struct {
	Run     locker.Flags // only those in runFlags
	CatchUp time.Duration
}

// Register defines the flags, and keeps the present values as their defaults.
func (o *Options) Register(s *pflag.FlagSet) {
	defaults := *o
	o.Run.RegisterSome(s, runFlags...)
	*o = defaults
	s.Var(cmdline.Wait(&o.CatchUp, true, "use 0 for none"), "catch-up", "at the start, run a known job's missed tick if it is at most this old")
}

// Check validates the combination of flags.
func (o *Options) Check() error {
	if o.Run.EffectiveTTL() < time.Second {
		return errors.New("--ttl is too short for a job; use at least 1s")
	}
	return o.Run.CheckGrace()
}

// RunArgs returns the flags for "holdfast run".
func (o Options) RunArgs() (args []string) {
	var s pflag.FlagSet
	o.Register(&s)
	for _, name := range runFlags {
		if value := s.Lookup(name).Value.String(); value != "" && value != "0" && value != "false" {
			args = append(args, "--"+name+"="+value)
		}
	}
	return args
}

// A directive is a comment with flags for the next job.
type directive struct {
	Options
	name string
	line int
}

var (
	directiveForm = lazyregexp.New(`(?i)^holdfast(?:[\s\pZ:]+(\p{Pd}+\pL.*)|\s*:\s*((?:name|catch-up|` + strings.Join(runFlags, "|") + `)\b.*))$`)
	quotedWord    = lazyregexp.New(`(?:"[^"]*"|'[^']*'|[^\s\pZ])+`)
)

func (p *parser) parseComment(text string) error {
	m := directiveForm().FindStringSubmatch(text)
	if m == nil {
		if times, _ := splitTimes(text); p.directive != nil && isSchedule(times) {
			p.directive = nil // Its job is commented out, and the next must not get its name.
			p.warnf("the flags before this line are ignored, because their job is commented out")
		}
		return nil
	}
	p.directive = cmp.Or(p.directive, &directive{Options: p.Defaults, line: p.line})
	flags, _, _ := strings.Cut(m[1]+m[2], " #")
	return p.directive.parse(quotedWord().FindAllString(flags, -1))
}

func (d *directive) parse(words []string) error {
	s := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.SetOutput(io.Discard)
	d.Register(s)
	s.StringVar(&d.name, "name", d.name, "")
	var invalid error
	err := s.ParseAll(words, func(f *pflag.Flag, value string) error {
		if strings.HasPrefix(value, "--") {
			invalid = fmt.Errorf("--%s needs a value", f.Name)
		} else if err := f.Value.Set(usertext.Unquote(value)); err != nil {
			invalid = fmt.Errorf("invalid --%s %s: %w", f.Name, argtext.QuoteValue(value), err)
		} else if f.Name == "name" {
			invalid = CheckName("--name", d.name)
		}
		return invalid
	})
	if err == nil && s.NArg() > 0 {
		err = fmt.Errorf("%s is not a flag", argtext.Quote(s.Arg(0)))
	}
	if invalid == nil && err != nil {
		return fmt.Errorf("%w; a job can have --name, --catch-up, --%s", err, strings.Join(runFlags, ", --"))
	}
	return cmp.Or(invalid, d.Check())
}
