package crontab

import (
	"slices"
	"strings"
	"unicode"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// letters returns the letters of s in lower case.
func letters(s string) string {
	return strings.Map(func(r rune) rune {
		if !unicode.IsLetter(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, s)
}

// within reports whether n insertions, deletions, replacements or swaps of bytes turn a into b.
func within(n int, a, b string) bool {
	for a != "" && b != "" && a[0] == b[0] {
		a, b = a[1:], b[1:]
	}
	if a == "" || b == "" || n == 0 {
		return len(a)+len(b) <= n
	}
	swapped := len(a) > 1 && len(b) > 1 && a[0] == b[1] && a[1] == b[0]
	return within(n-1, a[1:], b) || within(n-1, a, b[1:]) || within(n-1, a[1:], b[1:]) || swapped && within(n-1, a[2:], b[2:])
}

// similarFlag returns the flag of a job that word resembles, or "".
func similarFlag(word string) string {
	word = letters(word)
	for _, name := range directiveFlags {
		if within(min(len(name)/4, 2), word, letters(name)) {
			return name
		}
	}
	return ""
}

var (
	zoneVariable  = lazyregexp.New(`^(?:(?:cron(?:tab)?|holdfast|schedule)(?:tz|timezone|zone)|(?:tz|timezone)cron)$`)
	storeVariable = lazyregexp.New(`^holdfast(?:url|storeurl|dsn)$`)
	shellPath     = lazyregexp.New(`^/\S*/(?:a|ba|da|k|z)?sh$`)
)

// meantVariable returns what the author of a variable probably meant, or "". Jobs have variables of
// any name, so a short name also needs a value that fits.
func (p *parser) meantVariable(name, value string) (meant string) {
	word := letters(name)
	isZone := func() bool {
		_, err := p.loadZone(value)
		return err == nil && value != ""
	}
	setting, ours := strings.CutPrefix(word, "holdfast")
	setting, crons := strings.CutPrefix(setting, "cron")
	switch {
	case zoneVariable().MatchString(word),
		(within(2, word, "crontz") || within(2, word, "crontimezone") || p.zone == "" && (word == "timezone" || word == "tz")) && isZone():
		meant = "CRON_TZ"
	case within(2, word, "holdfaststore") || storeVariable().MatchString(word):
		meant = "HOLDFAST_STORE"
	case (within(1, word, "shell") || crons && setting == "shell") && shellPath().MatchString(value):
		meant = "SHELL"
	case within(1, word, "path") && slices.Contains(strings.Split(value, ":"), "/usr/bin"):
		meant = "PATH"
	case ours && name != "HOLDFAST_NAME" && similarFlag(setting) != "":
		meant = `"# holdfast: --` + similarFlag(setting) + `"`
	}
	if meant == "" || meant == name || slices.ContainsFunc(p.lines, func(line string) bool {
		return strings.Contains(line, "$"+name) || strings.Contains(line, "${"+name)
	}) {
		return ""
	}
	return meant
}

var (
	// ownComment matches the start of every directive that the manual shows.
	ownComment = lazyregexp.New(`(?i)^holdfast[\s\pZ]*[:：]`)
	// dashedComment matches a few words, and a flag after them.
	dashedComment = lazyregexp.New(`^(.{0,24}?)(?:^|[^\pL\pN\p{Pd}])(\p{Pd}+ ?)(\pL[\pL_-]*)(.*)$`)
	// bareComment matches a word, a colon, and a setting without dashes.
	bareComment = lazyregexp.New(`^(.{5,16}?)[:：\s]\s*([\pL_-]+)(\s*[=:]\s*\S+|\s+\S+)?$`)
	flagValues  = lazyregexp.New(`^(?:[=\s]\s*[^\s-]\S*)?(?:\s+--\S+(?:\s+[^\s-]\S*)?)*$`)
	startsDigit = lazyregexp.New(`^[\s=:]+\d`)
)

// resemblesDirective reports whether a comment was probably meant as flags for the next job.
func resemblesDirective(text string) bool {
	if ownComment().MatchString(text) {
		return true
	}
	if m := dashedComment().FindStringSubmatch(text); m != nil {
		head, dashes, isFlag := letters(m[1]), m[2], similarFlag(m[3]) != ""
		onlyFlags := isFlag && flagValues().MatchString(m[4])
		switch {
		case within(2, head, "holdfast"):
			return onlyFlags || dashes == "--"
		case slices.Contains([]string{"", "hf", "cron", "job", "flags", "holdfastcron", "holdfastrun", "holdfastjob"}, head):
			return onlyFlags && dashes == "--"
		}
	}
	m := bareComment().FindStringSubmatch(text)
	return m != nil && within(2, letters(m[1]), "holdfast") && (similarFlag(m[2]) != "" || strings.ContainsAny(text, ":=") && startsDigit().MatchString(m[3]))
}
