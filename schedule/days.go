package schedule

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
)

// lastWeek is the index in fields.nthWeekday of a month's last seven days.
const lastWeek = 0

func (f fields) matchesDay(t time.Time) bool {
	year, month, date := t.Date()
	left, wd := time.Date(year, month+1, 0, 0, 0, 0, 0, time.UTC).Day()-date, int(t.Weekday())
	day := f.day.has(date) || f.beforeLast.has(left)
	weekday := f.weekday.has(wd) || f.nthWeekday[(date+6)/7].has(wd) || left < 7 && f.nthWeekday[lastWeek].has(wd)
	return day && weekday || f.eitherDay && (day || weekday)
}

// parseLastDay reads L or L-3, and reports whether item has such a form.
func (f *fields) parseLastDay(item string) (bool, error) {
	item = strings.ToUpper(item)
	if strings.HasSuffix(item, "W") {
		return true, errors.New("the W of Quartz, for the nearest weekday, is not supported; " +
			"list the days that it can be, such as 14-16 for 15W or L-2,L-1,L for LW, and let the job check the date")
	}
	if item == "L" {
		item = "L-0"
	}
	offset, ok := strings.CutPrefix(item, "L-")
	if !ok {
		return false, nil
	}
	n, err := unit{last: 30}.parseValue(offset)
	f.beforeLast |= 1 << n
	return true, err
}

// parseNthWeekday reads FRI#3, FRI#L or FRIL, and reports whether item has such a form.
func (f *fields) parseNthWeekday(item string) (bool, error) {
	item = strings.ToUpper(item)
	name, week, ok := strings.Cut(item, "#")
	if !ok {
		if name, ok = strings.CutSuffix(item, "L"); !ok {
			return false, nil
		}
		week = "L"
	}
	day, suffix := slices.Index(units[weekdayField].names, strings.ToLower(name)), item[len(name):]
	nth := slices.Index([]string{lastWeek: "L", "1", "2", "3", "4", "5"}, week)
	switch n, err := strconv.Atoi(name); {
	case item == "L":
		return true, errors.New("a lone L is Saturday in Quartz; write SAT, or FRIL for the last Friday of the month")
	case err == nil && n >= 1 && n <= sunday:
		return true, fmt.Errorf("%q needs the day's name, because schedulers number the days differently; "+
			"write %s if it is from Quartz or EventBridge, and otherwise %s", item, weekdayName(n-1)+suffix, weekdayName(n)+suffix)
	case day < 0 || nth < 0:
		return true, fmt.Errorf("%q is not a day's name with L or with #1 to #5, such as SUNL or SUN#3", item)
	}
	f.nthWeekday[nth] |= 1 << day
	return true, nil
}

func weekdayName(n int) string { return strings.ToUpper(units[weekdayField].names[n%7]) }
