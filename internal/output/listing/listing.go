// Package listing has what the lists of the command and the console share: the names of the
// kinds, and the patterns that select locks.
package listing

import (
	"regexp"
	"strings"
)

// Kinds are the results of [Kind].
var Kinds = []string{"mutex", "read", "write", "semaphore", "leader", "job", "latch"}

// Kind returns the word that people see for the kind of a hold, a waiter or a record. JSON and
// metrics keep the library's words.
func Kind(kind string) string {
	switch kind {
	case "permit":
		return "semaphore"
	case "election":
		return "leader"
	case "once":
		return "job"
	}
	return kind
}

// IsPattern reports whether s has a wildcard.
func IsPattern(s string) bool { return strings.ContainsAny(s, "*?") }

// Matcher compiles a pattern for whole names, in which * matches any text and ? matches one
// character.
func Matcher(pattern string) func(name string) bool {
	quoted := regexp.QuoteMeta(strings.ToValidUTF8(pattern, "\uFFFD"))
	return regexp.MustCompile(`(?s)^` + strings.NewReplacer(`\*`, `.*`, `\?`, `.`).Replace(quoted) + `$`).MatchString
}
