// Package cronstep finds the steps of a cron expression that were taken for intervals.
package cronstep

import (
	"fmt"
	"strconv"
	"strings"
)

// A cycle is the range of a time field.
type cycle struct {
	name   string
	values int
}

var cycles = []cycle{{"minute", 60}, {"hour", 60}, {"day", 24}, {"month", 31}, {"year", 12}, {"week", 7}}

// Oversized returns a warning for each step that is beyond its field, as in */90 for the minute.
func Oversized(spec string) []string { return warnings(spec, false) }

// Doubtful is like [Oversized], but adds the steps that some people write on purpose.
func Doubtful(spec string) []string { return warnings(spec, true) }

func warnings(spec string, doubtful bool) (list []string) {
	fields := strings.Fields(spec)
	if len(fields) > 0 && strings.Contains(fields[0], "=") { // the zone
		fields = fields[1:]
	}
	if len(fields) == len(cycles)-1 {
		fields = append([]string{"0"}, fields...)
	}
	for i, c := range cycles[:min(len(cycles), len(fields))] {
		for item := range strings.SplitSeq(fields[i], ",") {
			if text := c.explain(item, doubtful); text != "" {
				list = append(list, text)
			}
		}
	}
	return list
}

func (c cycle) explain(item string, doubtful bool) string {
	span, stepText, _ := strings.Cut(item, "/")
	step, _ := strconv.Atoi(stepText)
	fromText, toText, _ := strings.Cut(span, "-")
	from, _ := strconv.Atoi(fromText)
	to, _ := strconv.Atoi(toText)
	switch {
	case step <= 1 || step == c.values:
	case step > c.values:
		return fmt.Sprintf("%s means once every %s, because a step starts again in each; list the times instead", item, c.name)
	case !doubtful:
	case from < to && to < from+step:
		return fmt.Sprintf("%s means only %d, because the step is larger than the range", item, from)
	case toText == "" && step > (c.values+1)/2:
		return fmt.Sprintf("%s has uneven gaps, because a step starts again in each %s; list the times instead", item, c.name)
	}
	return ""
}
