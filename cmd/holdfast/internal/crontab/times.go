package crontab

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/internal/cronstep"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/usertext"
	"github.com/holdfast-go/holdfast/schedule"
)

const weekdayNames = "sun|mon|tue|wed|thu|fri|sat"

var (
	// timeField also matches the fields of other schedulers, so that the parser can name the wrong one.
	timeField = lazyregexp.New(`(?i)^([\d*?,/#()LWH-]|` + weekdayNames + `|jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec)+$`)
	// extraField matches a sixth or seventh field, but not a command such as w or 7z.
	extraField = lazyregexp.New(`(?i)^([\d*?]|` + weekdayNames + `)([\d*?,/#L-]|` + weekdayNames + `)*$`)
)

func cutWord(s string) (word, rest string) {
	if i := strings.IndexFunc(s, unicode.IsSpace); i >= 0 {
		return s[:i], usertext.Clean(s[i:])
	}
	return s, ""
}

// splitTimes returns the words at the start of a line that look like a schedule, and the rest.
func splitTimes(line string) (times []string, command string) {
	if word, rest := cutWord(line); word == "@every" {
		interval, command := cutWord(rest)
		return []string{word, interval}, command
	} else if strings.HasPrefix(word, "@") {
		return []string{word}, rest
	}
	for {
		word, rest := cutWord(line)
		if !timeField().MatchString(word) || len(times) >= 5 && !extraField().MatchString(word) {
			return times, line
		}
		times, line = append(times, word), rest
	}
}

func (p *parser) parseTimes(times []string, command string) (*schedule.Schedule, error) {
	spec := strings.Join(times, " ")
	switch n := len(times); {
	case strings.HasPrefix(spec, "@"):
	case n == 0: // The line may be the rest of a secret.
		return nil, errors.New("the line is neither a comment, a variable nor a job; start a job with five time fields or a name such as @daily")
	case n < 5 && command != "":
		word, _ := cutWord(command)
		return nil, fmt.Errorf("expected five time fields and a command, but field %d is %s; use numbers, * or names such as MON", n+1, argtext.Quote(word))
	case strings.Contains(spec, ", "):
		return nil, errors.New("a list has a space after its comma; remove that")
	case n < 5 || n > 7:
		return nil, fmt.Errorf("expected five time fields and a command, found %d fields", n)
	case n == 6 && (times[3] == "?" || times[5] == "?"):
		return nil, fmt.Errorf("these six fields are Quartz's; add the year, as in %q, and give weekdays by name", spec+" *")
	case n == 6 && (times[2] != "?" && times[4] != "?" || isSchedule(times)): // The parser translates EventBridge's.
		return nil, fmt.Errorf("six time fields are ambiguous; write %q if the last is the year, or %q if the first is the second",
			strings.Join(times[:5], " "), spec+" *")
	case n == 5:
		p.checkSteps(spec)
		p.checkDays(times[2], times[4])
	case n == 7:
		p.checkSteps(spec)
		p.checkDays(times[3], times[5])
	}
	zone, err := p.loadZone(p.zone)
	key := p.zone + " " + spec
	if err == nil && p.schedules[key] == nil {
		p.schedules[key], err = schedule.ParseIn(spec, zone)
	}
	return p.schedules[key], err
}

// checkSteps warns about a step that was taken for an interval.
func (p *parser) checkSteps(spec string) {
	for _, text := range cronstep.Doubtful(spec) {
		p.warnf("%s", text)
	}
}

func (p *parser) checkDays(day, weekday string) {
	restricts := func(field string) bool { return field != "*" && field != "?" && field != "*/1" }
	if restricts(day) && restricts(weekday) && (day[0] == '*' || weekday[0] == '*') {
		p.warnf("a day must match both %s and %s, as in Debian's cron; for either, as in supercronic and Kubernetes, write a range such as 1-31 in place of the *", day, weekday)
	}
}

// loadZone returns the named zone, or the machine's for "". Jobs share it to save memory.
func (p *parser) loadZone(name string) (zone *time.Location, err error) {
	if zone = p.zones[name]; zone != nil {
		return zone, nil
	}
	if name == "" {
		s, err := schedule.Parse("@daily")
		if err != nil {
			return nil, errors.New("the variable TZ of holdfast cron has an unknown time zone; correct it, or set CRON_TZ in the file")
		}
		zone = s.Next(time.Now()).Location()
	} else if zone, err = time.LoadLocation(name); err != nil {
		return nil, fmt.Errorf("unknown time zone %s; use a name such as UTC or Europe/Berlin", argtext.QuoteValue(name))
	}
	p.zones[name] = zone
	return zone, nil
}

// isReboot reports whether the result of splitTimes is @reboot.
func isReboot(times []string) bool { return len(times) == 1 && strings.EqualFold(times[0], "@reboot") }

// isSchedule reports whether the result of splitTimes is a whole schedule.
func isSchedule(times []string) bool {
	_, err := schedule.ParseIn(strings.Join(times, " "), time.UTC)
	return err == nil
}
