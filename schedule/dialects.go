package schedule

import (
	"fmt"
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// dialects are the notations of other schedulers that Parse would misread. Each
// function reports whether an expression is in its notation, and translates it if it can.
var dialects = []struct {
	what      string
	translate func(words []string) (string, bool)
}{
	{"is in EventBridge's notation, where the sixth field is the year", fromEventBridge},
	{"is in Quartz's notation, where day 1 of the week is Sunday", fromQuartz},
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
