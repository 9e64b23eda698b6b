// Package usertext cleans a value of what editors, shells and clipboards leave around it.
//
// The root package imports this one, so it uses only the standard library.
package usertext

import (
	"strings"
	"unicode"
)

// Clean removes the white space and invisible characters, such as a byte order mark,
// that files and the clipboard leave around a value.
func Clean(s string) string {
	return strings.TrimFunc(s, func(c rune) bool { return unicode.IsSpace(c) || unicode.Is(unicode.Cf, c) })
}

// Value is like Clean, but also removes a pair of quotes. Docker's --env-file and the echo
// of cmd.exe keep them.
func Value(s string) string { return Unquote(Clean(s)) }

// Unquote removes a pair of quotes around s.
func Unquote(s string) string {
	if len(s) >= 2 && (s[0] == '"' || s[0] == '\'') && s[len(s)-1] == s[0] {
		return s[1 : len(s)-1]
	}
	return s
}
