package storeurl

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

const quotes = "\"'`‘’“”„"

var (
	// variable matches the placeholders of shells, cmd.exe and templates, but neither a
	// name such as Outer$Inner nor escapes such as %C3%A9.
	variable = lazyregexp.New(`\$[{(]|\$[A-Z_]{2}|\B\$[A-Za-z_]|\{\{|%[A-F]?[G-Z_][A-Z_]*%`)

	// quoted matches a quote at the start of a path element or at the end of the text.
	// It leaves the apostrophe in /home/o'brien alone.
	quoted = lazyregexp.New(`(^|/)[` + quotes + `]|[` + quotes + `]/?$`)

	setting      = lazyregexp.New(`[,;&\s](\w+)\s*=`)
	passwordFlag = lazyregexp.New(`\s(-a|--pass|--password)[\s=]`)
)

// checkLiteral rejects likely slips in text that selects a set of locks. It takes the
// text before decoding, so that percent-encoding can still express every value.
func checkLiteral(what, s string) error {
	switch {
	case s != usertext.Clean(s):
		return lockerr.Invalid("%s starts or ends with white space or an invisible character; remove it", what)
	case strings.ContainsFunc(s, unicode.IsControl):
		return lockerr.Invalid("%s contains a line break or another control character; remove it", what)
	case variable().MatchString(s):
		return errVariable(what)
	case quoted().MatchString(s):
		return errQuotes(what)
	}
	return nil
}

func errQuotes(what string) error { return lockerr.Invalid("%s contains quotes; remove them", what) }

func errVariable(what string) error {
	return lockerr.Invalid("%s contains an unexpanded variable; replace it with its value", what)
}

// hasSetting reports whether a parameter or password follows other text in s, as in the
// connection strings of .NET and libpq or in a command line. The names in own count as parameters too.
func hasSetting(s string, own ...string) bool {
	if !strings.ContainsAny(s, "=-") { // Most runs then compile neither pattern.
		return false
	}
	for _, m := range setting().FindAllStringSubmatch(s, -1) {
		// checkLookalikes judges the client's parameters, and gives a spelling that keeps the locks.
		if isPublicParam(m[1]) && !slices.Contains(clientParams, m[1]) || isSecretParam(m[1]) || slices.Contains(own, m[1]) {
			return true
		}
	}
	return passwordFlag().MatchString(s)
}

var leftInName = lazyregexp.New(`([,;，；]|\\[rn]?)$`)

// NameSlip describes the likely slip in a lock name, and its remedy. Both are empty if there
// is none. A name cannot be escaped, so only the evident slips of a URL count.
func NameSlip(name string) (slip, remedy string) {
	first, _ := utf8.DecodeRuneInString(name)
	last, _ := utf8.DecodeLastRuneInString(name)
	switch left := leftInName().FindString(name); {
	case variable().MatchString(name):
		return "contains an unexpanded variable", "replace it with its value"
	case strings.ContainsRune(quotes, first), strings.ContainsRune(quotes, last) && strings.Count(name, string(last))%2 == 1:
		return "contains quotes", "remove them"
	case left != "":
		return "ends with " + markNames[[]rune(left)[0]], "remove it"
	}
	return "", ""
}
