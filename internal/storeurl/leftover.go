package storeurl

import (
	"cmp"
	"fmt"
	"net/url"
	"regexp"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// Text is left after a URL that is copied from a list, a statement or a command line. It
// becomes a part of the final path or value. These patterns match where such text starts.
var (
	leftInKey = lazyregexp.New(`[,;\\，；、\s\pZ]|[&|]/?$`)

	// A directory such as "Acme, Inc/My Locks" is ordinary, so a comma or white space counts
	// only before something that belongs to an address or a command line.
	leftInDirectory = lazyregexp.New(`[;\\]|[,，；、&|]/?$|,\s*(/|[^/]*:)|[\s\pZ](--?\pL|[/|&<>]|[^\s/]*([=>]|:/|:\d+(/|$)))`)

	leftInList = lazyregexp.New(`([,，；、]|\\[rn]?)$`)
)

var markNames = map[rune]string{
	',': "a comma", '，': "a comma", '、': "a comma", ';': "a semicolon", '；': "a semicolon",
	'\\': "a backslash", '&': "an &", '|': "a |", ')': "a stray bracket", ']': "a stray bracket", '>': "a stray bracket",
}

// checkLeftover is like checkLiteral, but also rejects text after the intended end of s.
func checkLeftover(what, s string, start func() *regexp.Regexp) error {
	if err := checkLiteral(what, s); err != nil {
		return err
	}
	if left := start().FindString(s); left != "" {
		return ErrLeftover(what, left)
	}
	decoded, _ := url.PathUnescape(s) // An encoded bracket opens a pair too. The caller reports a bad escape.
	for _, pair := range []string{"()", "[]", "<>"} {
		if strings.Count(s, pair[1:]) > strings.Count(cmp.Or(decoded, s), pair[:1]) && strings.HasSuffix(s, pair[1:]) {
			return ErrLeftover(what, pair[1:])
		}
	}
	return nil
}

// ErrLeftover returns the error for the text left, which follows the intended end of a
// path or value. It shows only the first character.
func ErrLeftover(what, left string) error {
	c := []rune(left)[0]
	mark, ok := markNames[c]
	if !ok {
		mark = "white space"
	}
	return lockerr.Invalid("%s contains %s; remove it and what follows, or write %s if it is intended", what, mark, strings.ReplaceAll(url.QueryEscape(string(c)), "+", "%20"))
}

var hostAfterPath = lazyregexp.New(`[,;\s][^/]+(/|:\d+$)`)

// checkServerPath checks a path that follows a list of hosts.
func checkServerPath(path string) error {
	err := checkLeftover("the path", path, leftInKey)
	if err != nil && hostAfterPath().MatchString(path) {
		return fmt.Errorf("%w; to list servers, put all hosts before the path, as in HOST,HOST/PATH", err)
	}
	return err
}

// CheckList rejects a slip at the end of a value that selects locks, but in which commas,
// spaces and pairs of quotes are ordinary, such as a search path.
func (p Param) CheckList() error {
	if left := leftInList().FindString(p.rawValue); left != "" {
		return ErrLeftover(p.label, left)
	}
	if last := p.rawValue[max(len(p.rawValue)-1, 0):]; strings.ContainsAny(last, "\"'`") && strings.Count(p.Value, last)%2 == 1 {
		return errQuotes(p.label)
	}
	return nil
}
