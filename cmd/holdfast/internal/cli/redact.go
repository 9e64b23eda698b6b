package cli

import (
	"regexp"
	"strconv"
	"strings"
)

// plainPrefix matches the first word of a text, or a number with units.
var plainPrefix = regexp.MustCompile(`^(?:(?:\d[\d.,]* ?\pL* ?){1,2}$|[\pL\pN._/+-]*)`)

// handleForm matches a text that has a handle or a damaged one in it.
var handleForm = regexp.MustCompile(`hf1_[\w-]{16}`)

// safeArg shortens an argument that was not understood to a part that a message can
// repeat. The argument may be a misplaced URL, connection string, handle or shell
// command.
func safeArg(s string) string {
	if handleForm.MatchString(s) {
		return "hf1_…"
	}
	prefix := plainPrefix.FindString(s)
	switch rest := s[len(prefix):]; {
	case isBlank(rest):
		return s
	case strings.Contains(rest, "@") && !strings.HasPrefix(rest, "://"): // PASSWORD@HOST
		return "…"
	}
	return prefix + "…"
}

func quoteArg(s string) string { return strconv.Quote(safeArg(s)) }

// credentialSign matches what sets a secret apart in a URL, a setting or a command line. A
// time of day and cron's @daily have no such sign.
var credentialSign = regexp.MustCompile(`=|.@|^@.*[.:]|(^|\D):|:(\D|$)|\d{3}:|:\d{3}|\s-+\pL|\n`)

// quoteValue is like quoteArg for a value that is not a command. It shortens only a text
// that could contain a secret.
func quoteValue(s string) string {
	if credentialSign.MatchString(s) || handleForm.MatchString(s) {
		return quoteArg(s)
	}
	return strconv.Quote(s)
}

// passwordForms matches the usual ways to write a password in a longer text.
var passwordForms = regexp.MustCompile(`(?is)` + strings.Join([]string{
	`://[^/]*:.*@`,                                 // SCHEME://USER:PASSWORD@HOST
	`^:.+@|:.+@(?:\S+:\d|tcp\()`,                   // the same without a scheme
	`(?:passw(?:or)?d|pwd|secret|_pass|_auth)\s*=`, // a connection string or a variable
	`\s(?:-a\s|-p[^ ]|-u\s*\S+:|--pass\w*)`,        // a command line
}, "|"))

// hasPassword reports whether a lock name, a pattern or the name of a command appears
// to contain a password. These can be any text, so messages otherwise repeat them.
func hasPassword(s string) bool { return passwordForms.MatchString(s) }
