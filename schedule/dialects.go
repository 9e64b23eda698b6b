package schedule

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/duration"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// dialects are the notations of other schedulers that Parse would misread or cannot read. Each
// function reports whether an expression is in its notation, and translates it if it can.
var dialects = []struct {
	what      string
	translate func(words []string) (string, bool)
}{
	{"is an interval, which names no fixed times", fromInterval},
	{"is in EventBridge's notation, where the sixth field is the year", fromEventBridge},
	{"is in Quartz's notation, where day 1 of the week is Sunday", fromQuartz},
	{"has the H of Jenkins, whose value only Jenkins knows", fromJenkins},
	{"is in systemd's notation", fromSystemd},
}

// checkDialect returns an error with the replacement for an expression of another scheduler.
func checkDialect(words []string) error {
	for _, d := range dialects {
		spec, ok := d.translate(slices.Clone(words))
		if !ok {
			continue
		}
		fields := slices.DeleteFunc(strings.Fields(spec), isZone)
		if _, err := parseFields(fields); err == nil {
			return fmt.Errorf("it %s; write %q", d.what, spec)
		} else if spec != "" {
			return fmt.Errorf("it %s, and as %q it is invalid too: %w", d.what, spec, err)
		}
		return fmt.Errorf("it %s; write five fields (minute, hour, day, month, weekday), such as \"30 2 * * MON\"", d.what)
	}
	return nil
}

var intervalForm = lazyregexp.New(`(?i)^(?:@every |rate\()([^)]*)\)?$`)

func fromInterval(words []string) (string, bool) {
	m := intervalForm().FindStringSubmatch(strings.Join(words, " "))
	if m == nil {
		return "", false
	}
	d, _ := duration.Parse(m[1])
	divides := func(unit, whole time.Duration) bool { return d > 0 && d < whole && d%unit == 0 && whole%d == 0 }
	switch {
	case divides(time.Second, time.Minute):
		return fmt.Sprintf("*/%d * * * * * *", d/time.Second), true
	case divides(time.Minute, time.Hour):
		return fmt.Sprintf("*/%d * * * *", d/time.Minute), true
	case divides(time.Hour, 24*time.Hour):
		return fmt.Sprintf("0 */%d * * *", d/time.Hour), true
	case d == 24*time.Hour:
		return "@daily", true
	}
	return "", true
}

// fromEventBridge relies on the question mark that one of its day fields must have.
func fromEventBridge(words []string) (string, bool) {
	inner, wrapped := strings.CutPrefix(strings.Join(words, " "), "cron(")
	if words = strings.Fields(inner); len(words) != 6 || !wrapped && words[2] != "?" && words[4] != "?" {
		return "", wrapped
	}
	spec := strings.ReplaceAll(strings.Join(words[:4], " ")+" "+nameQuartzDays(words[4]), "?", "*")
	if _, err := parseFields(words); wrapped || err != nil {
		return spec, true
	}
	// The words are valid with the second first, so they are EventBridge's only if it accepts them.
	_, err := parseFields(strings.Fields(spec))
	return spec, err == nil && words[5][0] == '*' && strings.Count(inner, "?") == 1
}

// fromQuartz leaves six fields alone, because Spring and robfig/cron number the days as cron does.
func fromQuartz(words []string) (string, bool) {
	if len(words) != 7 || words[dayField] != "?" {
		return "", false
	}
	given := words[weekdayField]
	words[weekdayField] = nameQuartzDays(given)
	return strings.Join(words, " "), words[weekdayField] != given
}

var dayNumber = lazyregexp.New(`[#/]?\d+`)

func nameQuartzDays(field string) string {
	return dayNumber().ReplaceAllStringFunc(field, func(number string) string {
		if n, err := (unit{first: 1, last: 7}).parseValue(number); err == nil {
			return weekdayName(n - 1)
		}
		return number
	})
}

var hashForm = lazyregexp.New(`\bH\b(?:\(((\d+)-\d+)\))?(/\d+)?`)

func fromJenkins(words []string) (_ string, found bool) {
	if len(words) != 5 {
		return "", false
	}
	for i := range words {
		words[i] = hashForm().ReplaceAllStringFunc(words[i], func(item string) string {
			m := hashForm().FindStringSubmatch(item)
			span, first, step := m[1], m[2], m[3]
			if found = true; step != "" {
				return cmp.Or(span, "*") + step
			}
			return cmp.Or(first, fmt.Sprint(units[i+1].first))
		})
	}
	return strings.Join(words, " "), found
}

var systemdNames = map[string]string{
	"minutely": "* * * * *", "hourly": "@hourly", "daily": "@daily", "weekly": "0 0 * * MON", "monthly": "@monthly",
	"quarterly": "0 0 1 */3 *", "semiannually": "0 0 1 1,7 *", "yearly": "@yearly", "annually": "@yearly",
}

// calendarForm matches the weekdays, date, time and zone of a calendar event, each before a space.
var calendarForm = lazyregexp.New(strings.ReplaceAll(
	`^(?:([A-Za-z,.-]+) )?(?:(N)-(N)([-~]N) )?(?:(N):(N)(?::(N))? )?(?:([A-Z][\w/+-]+) )?$`, "N", `[\d*,./]+`))

var (
	leadingZero = lazyregexp.New(`\b0(\d)`)
	longName    = lazyregexp.New(`([A-Za-z]{3})[a-z]+`)
)

func fromSystemd(words []string) (string, bool) {
	text := strings.TrimPrefix(strings.Join(words, " "), "OnCalendar=")
	if spec, ok := systemdNames[text]; ok {
		return spec, true
	}
	m := calendarForm().FindStringSubmatch(leadingZero().ReplaceAllString(text, "$1") + " ")
	if m == nil || m[2] == "" && m[5] == "" {
		return "", false
	}
	weekday, year, month, day := cmp.Or(longName().ReplaceAllString(m[1], "$1"), "*"), cmp.Or(m[2], "*"), cmp.Or(m[3], "*"), cmp.Or(m[4], "-*")
	hour, minute, second, zone := cmp.Or(m[5], "0"), cmp.Or(m[6], "0"), cmp.Or(m[7], "0"), m[8]
	switch week := slices.Index([]string{"-1..7", "-8..14", "-15..21", "-22..28"}, day); {
	case day == "~1":
		day = "-L"
	case week >= 0 && len(weekday) == len("Mon"):
		day, weekday = "-*", fmt.Sprintf("%s#%d", weekday, week+1)
	}
	if year != "*" || day[0] == '~' || day != "-*" && weekday != "*" { // systemd needs both days to match
		return "", true
	}
	spec := strings.ReplaceAll(strings.Join([]string{minute, hour, day[1:], month, weekday}, " "), "..", "-")
	if second != "0" {
		spec = strings.ReplaceAll(second, "..", "-") + " " + spec
	}
	if zone != "" {
		spec = "CRON_TZ=" + zone + " " + spec
	}
	return spec, true
}
