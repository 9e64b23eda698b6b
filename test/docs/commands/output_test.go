//go:build unix

package commands

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
)

// Patterns for page.varies.
const (
	token     = `\b\d{16}\b`
	timeOfDay = `\d\d:\d\d:\d\d`
	duration  = `<?\b(?:[\d.]+(?:ms|h|m|s))+\b`
)

// noise matches the lines that depend on where the test runs: bash's notices about jobs,
// which are different on a terminal, the warning about the default store in a container, and the pause
// of a Redis that the test has just started.
var noise = regexp.MustCompile(`(?m)^(bash: line \d+: +\d+ .*|.* outside this container;.*|holdfast: waiting, because Redis has just started.*)$`)

// firstPause matches the whole line about that pause.
var firstPause = regexp.MustCompile(`(?m)^holdfast: waiting, because Redis has just started.*\n`)

// tidy removes empty lines and makes each run of spaces one space.
func tidy(output string) string {
	var b strings.Builder
	for line := range strings.Lines(output) {
		if fields := strings.Fields(line); len(fields) > 0 {
			b.WriteString(strings.Join(fields, " ") + "\n")
		}
	}
	return b.String()
}

// matchOutput compares real output with what a page shows. Text of shown that matches one of
// the patterns stands for any match of that pattern; values maps it to the real text.
func matchOutput(shown, real string, patterns []string) (values map[string]string, ok bool) {
	patterns = append([]string{`(?m:^…\n)`, `…`}, patterns...)
	meanings := append([]string{`(?:.*\n)*`, `.*`}, patterns[2:]...)
	var alternatives []string
	for i, p := range patterns {
		alternatives = append(alternatives, fmt.Sprintf("(?P<p%d>%s)", i, p))
	}
	varying := regexp.MustCompile(strings.Join(alternatives, "|"))

	shown = tidy(shown)
	var expr string
	var samples []string
	end := 0
	for _, m := range varying.FindAllStringSubmatchIndex(shown, -1) {
		i := 0
		for m[2*varying.SubexpIndex(fmt.Sprint("p", i))] < 0 {
			i++
		}
		expr += fmt.Sprintf("%s(?P<s%d>%s)", regexp.QuoteMeta(shown[end:m[0]]), len(samples), meanings[i])
		samples, end = append(samples, shown[m[0]:m[1]]), m[1]
	}
	want := regexp.MustCompile("^" + expr + regexp.QuoteMeta(shown[end:]) + "$")
	m := want.FindStringSubmatch(tidy(noise.ReplaceAllString(real, "")))
	if m == nil {
		return nil, false
	}
	values = map[string]string{}
	for i, sample := range samples {
		values[sample] = m[want.SubexpIndex(fmt.Sprint("s", i))]
	}
	return values, true
}

func TestOutputIsCompared(t *testing.T) {
	for _, c := range []struct {
		shown, real string
		want        bool
	}{
		{"a  b\n\nc\n", "a b\nc", true},
		{"a\n", "a\nb\n", false},
		{"", "a\n", false},
		{"a.\n", "ab\n", false},
		{"a … d\n", "a b c d\n", true},
		{"a … d\n", "a b\nc d\n", false},
		{"a\n…\nd\n", "a\nb\nc\nd\n", true},
		{"left 28s\n", "left 1m3s\n", true},
		{"left 28s\n", "left never\n", false},
	} {
		if _, got := matchOutput(c.shown, c.real, []string{duration}); got != c.want {
			t.Errorf("%q matches %q: %v, want %v", c.shown, c.real, got, c.want)
		}
	}
}
