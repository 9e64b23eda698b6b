package schedule

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// The parser of robfig/cron does not serve here: it rejects 7 for Sunday, and forgets that a
// field such as "*/2" starts with a star.

const maxSpecBytes = 900 // leaves room for the zone in holdfast.Tick.Schedule

var shorthands = map[string]string{
	"@yearly": "0 0 1 1 *", "@annually": "0 0 1 1 *", "@monthly": "0 0 1 * *", "@weekly": "0 0 * * 0",
	"@daily": "0 0 * * *", "@midnight": "0 0 * * *", "@hourly": "0 * * * *",
}

// Parse reads a cron expression. Its zone is the machine's unless it starts with CRON_TZ=ZONE.
// An expression that is malformed, has an unknown zone or never fires is reported as
// [holdfast.ErrInvalid]. A program that may run without a zone database should import time/tzdata.
func Parse(spec string) (*Schedule, error) { return ParseIn(spec, time.Local) }

// MustParse is like [Parse], but panics on an error. It suits a constant.
func MustParse(spec string) *Schedule {
	s, err := Parse(spec)
	if err != nil {
		panic(err)
	}
	return s
}

// ParseIn is like [Parse], but the default zone is the given one.
func ParseIn(spec string, zone *time.Location) (*Schedule, error) {
	if len(spec) > maxSpecBytes {
		return nil, lockerr.Matching(fmt.Errorf("the schedule has %d bytes; use at most %d", len(spec), maxSpecBytes), holdfast.ErrInvalid)
	}
	s, err := parse(strings.Fields(spec), cmp.Or(zone, time.Local))
	if err != nil {
		return nil, lockerr.Matching(fmt.Errorf("invalid schedule %q: %w", spec, err), holdfast.ErrInvalid)
	}
	return s, nil
}

func parse(words []string, zone *time.Location) (s *Schedule, err error) {
	if len(words) > 0 && isZone(words[0]) {
		_, name, _ := strings.Cut(words[0], "=")
		words = words[1:]
		zone, err = loadZone(name)
	}
	localZone := zone == time.Local
	if localZone {
		zone, err = machineZone()
	}
	if err = cmp.Or(err, checkDialect(words)); err != nil {
		return nil, err
	}
	// The recorded schedule has no year. With one, it would differ from the stored records.
	s = &Schedule{expression: strings.Join(words[:min(len(words), len(units))], " "), zone: zone, localZone: localZone}
	if s.fields, err = parseFields(words); err != nil {
		return nil, err
	}
	if s.Next(time.Now()).IsZero() {
		return nil, errors.New("it never fires, because no date has that day and time")
	}
	return s, nil
}

func isZone(word string) bool {
	return strings.HasPrefix(word, "CRON_TZ=") || strings.HasPrefix(word, "TZ=")
}

func parseFields(words []string) (f fields, err error) {
	if len(words) > 0 && strings.HasPrefix(words[0], "@") {
		long, ok := shorthands[strings.ToLower(strings.Join(words, " "))]
		if !ok {
			return f, errors.New("it names no fixed times; use five fields, or @hourly, @daily, @weekly, @monthly or @yearly")
		}
		words = strings.Fields(long)
	}
	if len(words) == 5 {
		words = slices.Concat([]string{"0"}, words)
	}
	switch {
	case len(words) == 7 && words[6] != "*":
		return f, errors.New("the seventh field is the year, as in Quartz, and a schedule cannot end; write * there")
	case len(words) != 6 && len(words) != 7:
		return f, fmt.Errorf("expected five fields (minute, hour, day, month, weekday) or six with the second first, found %d", len(words))
	case len(words) == 7 && strings.Contains(words[monthField], "?"): // Recorded without its year, it could look like EventBridge's.
		return f, errors.New("the month cannot be ?, so a field may be missing; for every month, write *")
	}
	special := map[int]func(string) (bool, error){dayField: f.parseLastDay, weekdayField: f.parseNthWeekday}
	for i, s := range []*set{&f.second, &f.minute, &f.hour, &f.day, &f.month, &f.weekday} {
		if *s, err = units[i].parseList(words[i], special[i]); err != nil {
			return f, fmt.Errorf("in the %s, %w", units[i].name, err)
		}
	}
	if f.weekday.has(sunday) {
		f.weekday = f.weekday&^(1<<sunday) | 1
	}
	isStar := func(word string) bool { return word[0] == '*' || word[0] == '?' }
	f.fixedTime = !isStar(words[1]) && !isStar(words[2])
	f.eitherDay = !isStar(words[dayField]) && !isStar(words[weekdayField])
	return f, nil
}

// sunday is the other number of weekday 0.
const sunday = 7

// A unit describes the values of one field.
type unit struct {
	name        string
	first, last int
	names       []string // from first on
}

// Indexes in units.
const dayField, monthField, weekdayField = 3, 4, 5

var units = [...]unit{
	{"second", 0, 59, nil},
	{"minute", 0, 59, nil},
	{"hour", 0, 23, nil},
	{"day of the month", 1, 31, nil},
	{"month", 1, 12, strings.Fields("jan feb mar apr may jun jul aug sep oct nov dec")},
	{"day of the week", 0, sunday, strings.Fields("sun mon tue wed thu fri sat")},
}

// parseList offers each item to special first, unless that is nil.
func (u unit) parseList(list string, special func(item string) (bool, error)) (s set, err error) {
	for item := range strings.SplitSeq(list, ",") {
		if special != nil {
			if taken, err := special(item); err != nil {
				return 0, err
			} else if taken {
				continue
			}
		}
		span, stepText, hasStep := strings.Cut(item, "/")
		from, to, err := u.parseRange(span, hasStep)
		if err != nil {
			return 0, err
		}
		step := uint64(1)
		if hasStep {
			if step, err = strconv.ParseUint(stepText, 10, 16); err != nil || step == 0 {
				return 0, fmt.Errorf("the step %q is not a positive number", stepText)
			}
		}
		for n := from; n <= to; n += int(step) {
			s |= 1 << n
		}
	}
	return s, nil
}

// parseRange also accepts two forms of Kubernetes: "?" for a star, and "5/10" for "5-59/10".
func (u unit) parseRange(span string, hasStep bool) (from, to int, err error) {
	if span == "*" || span == "?" {
		return u.first, u.last, nil
	}
	fromText, toText, isRange := strings.Cut(span, "-")
	switch from, err = u.parseValue(fromText); {
	case err != nil:
		return 0, 0, err
	case !isRange && hasStep && u.last == sunday:
		return from, max(from, int(time.Saturday)), nil
	case !isRange && hasStep:
		return from, u.last, nil
	case !isRange:
		return from, from, nil
	}
	if to, err = u.parseValue(toText); u.last == sunday && to == 0 && from > 0 {
		to = sunday
	}
	if err == nil && to < from {
		err = fmt.Errorf("the range %q runs backwards; write it as two ranges", span)
	}
	return from, to, err
}

func (u unit) parseValue(text string) (int, error) {
	if i := slices.Index(u.names, strings.ToLower(text)); i >= 0 {
		return u.first + i, nil
	}
	if n, err := strconv.ParseUint(text, 10, 8); err == nil && int(n) >= u.first && int(n) <= u.last {
		return int(n), nil
	}
	if u.names != nil {
		return 0, fmt.Errorf("%q is neither a number from %d to %d nor a name such as %s", text, u.first, u.last, u.names[1])
	}
	return 0, fmt.Errorf("%q is not a number from %d to %d", text, u.first, u.last)
}
