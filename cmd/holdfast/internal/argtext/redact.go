package argtext

import (
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// plainPrefix matches the first word of a text, or a number with units.
var plainPrefix = lazyregexp.New(`^(?:(?:\d[\d.,]* ?\pL* ?){1,2}$|[\pL\pN._/+-]*)`)

// Shorten shortens an argument that was not understood to a part that a message can
// repeat. The argument may be a misplaced URL, connection string, handle or shell
// command.
func Shorten(s string) string {
	if HasHandle(s) {
		return "hf1_…"
	}
	prefix := plainPrefix().FindString(s)
	switch rest := s[len(prefix):]; {
	case IsBlank(rest):
		return s
	case strings.Contains(rest, "@") && !strings.HasPrefix(rest, "://"): // PASSWORD@HOST
		return "…"
	}
	return prefix + "…"
}

// Quote returns the quoted result of [Shorten].
func Quote(s string) string { return strconv.Quote(Shorten(s)) }

// credentialSign matches what sets a secret apart in a URL, a setting or a command line. A
// time of day and cron's @daily have no such sign.
var credentialSign = lazyregexp.New(`=|.@|^@.*[.:]|(^|\D):|:(\D|$)|\d{3}:|:\d{3}|\s-+\pL|\n`)

// QuoteValue is like Quote for a value that is not a command. It shortens only a text
// that could contain a secret.
func QuoteValue(s string) string {
	if credentialSign().MatchString(s) || HasHandle(s) {
		return Quote(s)
	}
	return strconv.Quote(s)
}

// passwordForms matches the usual ways to write a password in a longer text.
var passwordForms = lazyregexp.New(`(?is)` + strings.Join([]string{
	`://[^/]*:.*@`,                                 // SCHEME://USER:PASSWORD@HOST
	`^:.+@|:.+@(?:\S+:\d|tcp\()`,                   // the same without a scheme
	`(?:passw(?:or)?d|pwd|secret|_pass|_auth)\s*=`, // a connection string or a variable
	`\s(?:-a\s|-p[^ ]|-u\s*\S+:|--pass\w*)`,        // a command line
}, "|"))

// HasPassword reports whether a lock name, a pattern or the name of a command appears
// to contain a password. These can be any text, so messages otherwise repeat them.
func HasPassword(s string) bool {
	// Each form has one of these characters, so a plain name does not compile the pattern.
	return strings.ContainsAny(s, "@= \t\n\f\r") && passwordForms().MatchString(s)
}

var plainWord = lazyregexp.New(`^[\w./:@-]+$`)

// NameOperand returns a lock name as it is typed at the end of a command line in a shell. A name
// that appears to contain a password is replaced.
func NameOperand(name string) string {
	if HasPassword(name) {
		return "NAME"
	}
	word := name
	if !plainWord().MatchString(name) {
		word = "'" + strings.ReplaceAll(name, "'", `'\''`) + "'"
	}
	if strings.HasPrefix(name, "-") {
		return "-- " + word
	}
	return word
}
