package cli

import (
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/duration"
)

// stringValue is a string flag with a custom placeholder in the help.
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

// durationValue is a flag for a positive duration.
type durationValue time.Duration

func (d *durationValue) Type() string { return "DUR" }

func (d *durationValue) String() string {
	if *d == 0 {
		return ""
	}
	return time.Duration(*d).String()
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

// periodValue is the value of --every.
type periodValue struct{ *durationValue }

// schedule matches the schedules of cron and systemd, and a time of day.
var schedule = regexp.MustCompile(`(?i)[@*:]|^\s*[a-z]+ly\s*$|^\s*[\d,/-]+(\s+[\d,/-]+){2}`)

func (p periodValue) Set(s string) error {
	if schedule.MatchString(s) {
		return errors.New("expected a period such as 1h or 1d, not a schedule")
	}
	return p.durationValue.Set(s)
}

// waitValue is the value of --wait and -w. As in flock(1), a number means seconds.
type waitValue struct {
	*durationValue
	allowZero bool // In flock's -w, zero means no wait. Elsewhere it often means no limit.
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
		return errors.New("must be positive; use --no-wait to fail immediately")
	}
	*w.durationValue = durationValue(v)
	return nil
}

// onLostValue is the value of --on-lost.
type onLostValue string

func (o *onLostValue) Type() string { return "kill|warn" }

func (o *onLostValue) String() string { return string(*o) }

func (o *onLostValue) Set(s string) error {
	if s != "kill" && s != "warn" {
		return errors.New("expected kill or warn")
	}
	*o = onLostValue(s)
	return nil
}

// exitCodeValue is a flag for an exit code. It is negative if not set.
type exitCodeValue int

func (c *exitCodeValue) Type() string { return "N" }

func (c *exitCodeValue) String() string {
	if *c < 0 {
		return ""
	}
	return strconv.Itoa(int(*c))
}

func (c *exitCodeValue) Set(s string) error {
	n, err := strconv.Atoi(s)
	if err != nil || n < 0 || n > 255 {
		return errors.New("expected a number from 0 to 255")
	}
	*c = exitCodeValue(n)
	return nil
}

// countValue is a flag for a number from 1 to max. It is 0 if not set.
type countValue struct {
	value       *int
	max         int
	placeholder string
}

func (c *countValue) Type() string { return c.placeholder }

func (c *countValue) String() string { return strconv.Itoa(*c.value) }

func (c *countValue) Set(s string) error {
	n, err := strconv.Atoi(strings.TrimSpace(s)) // wc pads its numbers on BSD.
	if err != nil || n < 1 || n > c.max {
		return fmt.Errorf("expected a number from 1 to %d", c.max)
	}
	*c.value = n
	return nil
}

// tokenValue is a flag for a fencing token.
type tokenValue struct {
	value int64
	given bool
}

func (t *tokenValue) Type() string { return "N" }

func (t *tokenValue) String() string {
	if !t.given {
		return ""
	}
	return strconv.FormatInt(t.value, 10)
}

func (t *tokenValue) Set(s string) error {
	n, err := strconv.ParseInt(s, 10, 64)
	if err != nil || n < 0 {
		return errors.New("expected the number that holdfast show prints")
	}
	t.value, t.given = n, true
	return nil
}
