package output

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Unprintable reports whether r could control a terminal or break a line.
func Unprintable(r rune) bool { return !unicode.IsPrint(r) }

// sanitizeRune is a mapping for strings.Map that removes control characters.
func sanitizeRune(r rune) rune {
	switch {
	case r == '\n' || r == '\t':
		return ' '
	case unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r):
		return -1
	}
	return r
}

// escapeJSON escapes the control characters that JSON allows unescaped.
func escapeJSON(line []byte) []byte {
	var b []byte
	for _, r := range string(line) {
		if sanitizeRune(r) == r {
			b = utf8.AppendRune(b, r)
		} else {
			b = fmt.Appendf(b, `\u%04x`, r)
		}
	}
	return b
}

// quoteField formats untrusted text as one field, quoting it if necessary.
func quoteField(s string) string {
	if s == "" {
		return "-"
	}
	if !utf8.ValidString(s) || strings.ContainsFunc(s, func(r rune) bool { return r == ' ' || r == '"' || Unprintable(r) }) {
		return strconv.Quote(s)
	}
	return s
}
