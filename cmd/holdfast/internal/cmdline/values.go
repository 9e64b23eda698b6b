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

// A value is a flag that parses and formats its variable with two functions.
type value[T any] struct {
	variable    *T
	placeholder string // for the help
	parse       func(string) (T, error)
	format      func(T) string
}

func (v value[T]) Type() string { return v.placeholder }

func (v value[T]) String() string { return v.format(*v.variable) }

func (v value[T]) Set(s string) error {
	parsed, err := v.parse(s)
	if err == nil {
		*v.variable = parsed
	}
	return err
}

// Parsed returns a flag that has no default, and whose value the help shows as placeholder.
func Parsed[T any](p *T, placeholder string, parse func(string) (T, error)) pflag.Value {
	return value[T]{p, placeholder, parse, func(T) string { return "" }}
}

// String returns a string flag whose value the help shows as placeholder.
func String(p *string, placeholder string) pflag.Value {
	parse := func(s string) (string, error) { return s, nil }
	return value[string]{p, placeholder, parse, func(s string) string { return s }}
}

// Duration returns a flag for a positive duration.
func Duration(p *time.Duration) pflag.Value {
	return value[time.Duration]{p, "DUR", parsePositive, formatDuration}
}

func parsePositive(s string) (time.Duration, error) {
	d, err := duration.Parse(s)
	if err == nil && d <= 0 {
		return 0, errors.New("must be positive")
	}
	return d, err
}

func formatDuration(d time.Duration) string {
	if d == 0 {
		return ""
	}
	return duration.Format(d)
}

// schedule matches the schedules of cron and systemd, and a time of day.
var schedule = lazyregexp.New(`(?i)[@*:]|^\s*[a-z]+ly\s*$|^\s*[\d,/-]+(\s+[\d,/-]+){2}`)

// Period is like Duration, but recognizes a schedule and says that it is not a period.
func Period(p *time.Duration) pflag.Value {
	parse := func(s string) (time.Duration, error) {
		if schedule().MatchString(s) {
			return 0, errors.New("expected a period such as 1h or 1d, not a schedule; use --schedule for a cron expression")
		}
		return parsePositive(s)
	}
	return value[time.Duration]{p, "DUR", parse, formatDuration}
}

// Wait returns a flag for the limit of a wait. As in flock(1), a number means seconds. The advice
// is for a value that is too low. In flock's -w, zero means no wait. Elsewhere it often means no limit.
func Wait(p *time.Duration, allowZero bool, advice string) pflag.Value {
	parse := func(s string) (time.Duration, error) {
		if s = strings.TrimSpace(s); strings.Trim(s, "-.0123456789") == "" {
			s += "s"
		}
		d, err := duration.Parse(s)
		refusedZero := d == 0 && !allowZero
		if err == nil && (d < 0 || refusedZero) {
			return 0, errors.New("must be positive; " + advice)
		}
		return d, err
	}
	return value[time.Duration]{p, "DUR", parse, formatDuration}
}

// Count returns a flag for a number from 1 to max.
func Count(p *int, max int, placeholder string) pflag.Value {
	return value[int]{p, placeholder, func(s string) (int, error) { return ParseCount(s, 1, max) }, strconv.Itoa}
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
