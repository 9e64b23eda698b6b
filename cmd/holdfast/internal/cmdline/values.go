package cmdline

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/pflag"

	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// String returns a string flag whose value the help shows as placeholder.
func String(p *string, placeholder string) pflag.Value { return &stringValue{p, placeholder} }

type stringValue struct {
	value       *string
	placeholder string
}

func (t *stringValue) Type() string { return t.placeholder }

func (t *stringValue) String() string { return *t.value }

func (t *stringValue) Set(s string) error {
	*t.value = s
	return nil
}

// Duration returns a flag for a positive duration.
func Duration(p *time.Duration) pflag.Value { return (*durationValue)(p) }

type durationValue time.Duration

func (d *durationValue) Type() string { return "DUR" }

func (d *durationValue) String() string {
	if *d == 0 {
		return ""
	}
	return duration.Format(time.Duration(*d))
}

func (d *durationValue) Set(s string) error {
	v, err := duration.Parse(s)
	if err != nil {
		return err
	}
	if v <= 0 {
		return errors.New("must be positive")
	}
	*d = durationValue(v)
	return nil
}

// Period is like Duration, but recognizes a schedule and says that it is not a period.
func Period(p *time.Duration) pflag.Value { return periodValue{(*durationValue)(p)} }

type periodValue struct{ *durationValue }

// schedule matches the schedules of cron and systemd, and a time of day.
var schedule = lazyregexp.New(`(?i)[@*:]|^\s*[a-z]+ly\s*$|^\s*[\d,/-]+(\s+[\d,/-]+){2}`)

func (p periodValue) Set(s string) error {
	if schedule().MatchString(s) {
		return errors.New("expected a period such as 1h or 1d, not a schedule; use --schedule for a cron expression")
	}
	return p.durationValue.Set(s)
}

// Wait returns a flag for the limit of a wait. As in flock(1), a number means seconds. The advice
// is for a value that is too low.
func Wait(p *time.Duration, allowZero bool, advice string) pflag.Value {
	return waitValue{(*durationValue)(p), allowZero, advice}
}

type waitValue struct {
	*durationValue
	allowZero bool // In flock's -w, zero means no wait. Elsewhere it often means no limit.
	advice    string
}

func (w waitValue) Set(s string) error {
	if s = strings.TrimSpace(s); strings.Trim(s, "-.0123456789") == "" {
		s += "s"
	}
	v, err := duration.Parse(s)
	if err != nil {
		return err
	}
	if v < 0 || v == 0 && !w.allowZero {
		return errors.New("must be positive; " + w.advice)
	}
	*w.durationValue = durationValue(v)
	return nil
}

// Count returns a flag for a number from 1 to max.
func Count(p *int, max int, placeholder string) pflag.Value { return &countValue{p, max, placeholder} }

type countValue struct {
	value       *int
	max         int
	placeholder string
}

func (c *countValue) Type() string { return c.placeholder }

func (c *countValue) String() string { return strconv.Itoa(*c.value) }

func (c *countValue) Set(s string) (err error) {
	*c.value, err = ParseCount(s, 1, c.max)
	return err
}

// ParseCount parses a whole number from min to max.
func ParseCount(s string, min, max int) (int, error) {
	n, err := strconv.Atoi(strings.TrimSpace(s)) // wc pads its numbers on BSD.
	if err != nil || n < min || n > max {
		return 0, fmt.Errorf("expected a number from %d to %d", min, max)
	}
	return n, nil
}

// ExitCode is a flag for an exit code.
type ExitCode struct {
	Code  int
	Given bool
}

// Type implements [pflag.Value].
func (c *ExitCode) Type() string { return "N" }

// String implements [pflag.Value].
func (c *ExitCode) String() string {
	if !c.Given {
		return ""
	}
	return strconv.Itoa(c.Code)
}

// Set implements [pflag.Value].
func (c *ExitCode) Set(s string) error {
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 || n > 255 {
		return errors.New("expected a number from 0 to 255")
	}
	c.Code, c.Given = n, true
	return nil
}
