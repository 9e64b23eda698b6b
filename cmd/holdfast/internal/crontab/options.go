package crontab

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/cmdline"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/locker"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/ping"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// runFlags are the flags of "holdfast run" that a job can have.
var runFlags = []string{"attempts", "finishes-on-stop", "max-hold", "ttl", "kill-grace"}

// jobFlags are the flags of a job whose defaults the command line gives.
var jobFlags = slices.Concat(runFlags, []string{"on-lost", "catch-up", "overlap", "each", "label-output", "keep-output"})

// directiveFlags are all flags of a job.
var directiveFlags = slices.Concat([]string{"name"}, jobFlags, []string{"ping"})

const maxDefaultTTL = 5 * time.Minute

// Options are the flags of a job. The command line gives their defaults.
type Options struct {
	Run     locker.Flags // only those in runFlags
	CatchUp time.Duration
	OnLost  locker.OnLost

	Overlap, Each           bool
	LabelOutput, KeepOutput bool
}

// Register defines the flags, and keeps the present values as their defaults.
func (o *Options) Register(s *pflag.FlagSet) {
	defaults := *o
	o.Run.RegisterSome(s, runFlags...)
	s.Lookup("ttl").Usage = "time until the lock expires if renewals stop (default 30s to 5m; see below)"
	s.Lookup("kill-grace").Usage = "time for processes to exit before they are killed (default 3s, or a tenth of a given --ttl)"
	s.Var(&o.OnLost, "on-lost", "action when a job's lock is lost")
	s.BoolVar(&o.Overlap, "overlap", false, "start each tick on time, beside earlier runs and with one attempt")
	s.BoolVar(&o.Each, "each", false, "run on every replica, without the store and with one attempt")
	s.BoolVar(&o.LabelOutput, "label-output", false, "put the job and the tick on each line of a job's output")
	s.BoolVar(&o.KeepOutput, "keep-output", false, "store the last 2,000 bytes of a failed run's output")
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

// Unlocked reports whether the job runs without its lock.
func (o *Options) Unlocked() bool { return o.Overlap || o.Each }

// Attempts returns how many attempts a tick may have.
func (o *Options) Attempts() int {
	if o.Unlocked() {
		return 1
	}
	return max(o.Run.Attempts, 1)
}

// TTL returns the TTL of the tick's lock. With one attempt, the record already keeps all replicas out
// until the next tick, so a short TTL would only let an outage kill the job.
func (o *Options) TTL(tick holdfast.Tick) time.Duration {
	if o.Run.TTL != 0 || o.Attempts() > 1 {
		return o.Run.EffectiveTTL()
	}
	return max(min(tick.Next.Sub(tick.Time)/2, maxDefaultTTL).Truncate(time.Second), o.Run.EffectiveTTL())
}

// Args returns those of the named flags that are set.
func (o Options) Args(names ...string) (args []string) {
	var s pflag.FlagSet
	o.Register(&s)
	for _, name := range names {
		switch value := s.Lookup(name).Value.String(); value {
		case "", "0", "false":
		case "true":
			args = append(args, "--"+name)
		default:
			args = append(args, "--"+name+"="+value)
		}
	}
	return args
}

// Flags returns the flags that are in effect at the job's next tick.
func (j *Job) Flags() []string {
	o := j.Options
	if o.Unlocked() {
		o.Run.Attempts, o.Run.TTL, o.OnLost = 0, 0, ""
	} else {
		next := j.Schedule.Next(time.Now()) // Schedule.Tick would also search for the previous one, which is slow.
		o.Run.TTL = o.TTL(holdfast.Tick{Time: next, Next: j.Schedule.Next(next)})
	}
	if o.Each {
		o.CatchUp = 0
	}
	flags := o.Args(jobFlags...)
	if j.Ping != nil {
		flags = append(flags, "--ping=xxxxx")
	}
	return flags
}

// A directive is a comment with flags for the next job.
type directive struct {
	Options
	name  string
	ping  *ping.URL
	line  int // the first
	given []givenFlag
}

type givenFlag struct {
	name, value string
	line        int
}

var (
	directiveForm = lazyregexp.New(`(?i)^holdfast(?:[\s\pZ:]+(\p{Pd}+\pL.*)|\s*:\s*((?:name|catch-up|` + strings.Join(runFlags, "|") + `)\b.*))$`)
	quotedWord    = lazyregexp.New(`(?:"[^"]*"|'[^']*'|[^\s\pZ])+`)
)

func (p *parser) parseComment(text string) error {
	m := directiveForm().FindStringSubmatch(text)
	if m == nil {
		switch times, _ := splitTimes(text); {
		case p.directive == nil:
		case isReboot(times): // v0.10.0 gives the flags to the next job, whose name must not change.
			p.warnf("the flags before this line apply to the next job; if they were meant for this line, remove them")
		case isSchedule(times):
			p.directive = nil // Its job is commented out, and the next must not get its name.
			p.warnf("the flags before this line are ignored, because their job is commented out")
		}
		return nil
	}
	p.directive = cmp.Or(p.directive, &directive{Options: p.Defaults, line: p.line})
	flags, _, _ := strings.Cut(m[1]+m[2], " #")
	return p.directive.parse(p.line, quotedWord().FindAllString(flags, -1), p.parsePing)
}

func (d *directive) parse(line int, words []string, parsePing func(string) (*ping.URL, error)) error {
	s := pflag.NewFlagSet("", pflag.ContinueOnError)
	s.SetOutput(io.Discard)
	d.Register(s)
	s.StringVar(&d.name, "name", d.name, "")
	s.String("ping", "", "")
	var invalid error
	err := s.ParseAll(words, func(f *pflag.Flag, value string) error {
		f.Changed = true
		if strings.HasPrefix(value, "--") {
			invalid = fmt.Errorf("--%s needs a value", f.Name)
		} else if err := f.Value.Set(usertext.Unquote(value)); err != nil {
			invalid = invalidValue(f, value, err)
		} else if f.Name == "name" {
			invalid = CheckName("--name", d.name)
		} else if f.Name == "ping" {
			d.ping, invalid = parsePing(f.Value.String())
		}
		if invalid == nil {
			d.given = append(d.given, givenFlag{f.Name, f.Value.String(), line})
		}
		return invalid
	})
	if err == nil && s.NArg() > 0 {
		err = fmt.Errorf("%s is not a flag", argtext.Quote(s.Arg(0)))
		if s.Changed("ping") { // The word may be the rest of the URL.
			err = errors.New("a word is neither a flag nor its value")
		}
	}
	if invalid == nil && err != nil {
		return fmt.Errorf("%s; a job can have --%s", withoutValue(err), strings.Join(directiveFlags, ", --"))
	}
	if invalid == nil && d.Unlocked() && d.Run.Attempts > 1 && s.Changed("attempts") {
		return errors.New("a job with --overlap or --each has one attempt; remove --attempts")
	}
	return cmp.Or(invalid, d.Check())
}

func (d *directive) has(flag string) bool {
	return slices.ContainsFunc(d.given, func(f givenFlag) bool { return f.name == flag })
}

func invalidValue(f *pflag.Flag, value string, err error) error {
	if f.Value.Type() == "bool" { // Its error repeats the whole value.
		err = errors.New("expected true or false")
	}
	return fmt.Errorf("invalid --%s %s: %w", f.Name, argtext.QuoteValue(value), err)
}

// withoutValue cuts an error of pflag where a value starts, as in "-ping=URL". That may be a secret.
func withoutValue(err error) string {
	if i := strings.IndexAny(err.Error(), "=/"); i >= 0 {
		return err.Error()[:i] + "…"
	}
	return err.Error()
}

// warnAboutIdleFlags warns about the flags that have no effect on the directive's job.
func (p *parser) warnAboutIdleFlags(d *directive, reboot bool) {
	last := map[string]givenFlag{}
	for _, f := range d.given {
		last[f.name] = f
	}
	for _, f := range d.given {
		switch final := last[f.name]; {
		case f.value != final.value:
			p.warnAt(f.line, "this --%s is replaced on line %d, because both apply to the job on line %d", f.name, final.line, p.line)
		case reboot && slices.Contains([]string{"attempts", "catch-up", "on-lost", "overlap"}, f.name):
			p.warnAt(f.line, "--%s has no effect on a line with @reboot", f.name)
		case d.Each && d.ignores(f.name):
			p.warnAt(f.line, "--%s has no effect on a job with --each", f.name)
		case d.Overlap && d.ignores(f.name):
			p.warnAt(f.line, "--%s has no effect on a job with --overlap", f.name)
		}
	}
}

// ignores reports whether a job without a lock does not do what a flag asks for.
func (o *Options) ignores(flag string) bool {
	switch flag {
	case "attempts":
		return o.Run.Attempts > 1
	case "catch-up":
		return o.Each && o.CatchUp > 0
	case "ttl":
		return o.Run.KillGrace == 0 // A long grace is accepted only with a long TTL.
	}
	return flag == "on-lost"
}
