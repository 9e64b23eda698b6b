// Package usertext reads text as editors, shells and clipboards deliver it. Every file,
// stream and variable that a user supplies goes through it.
//
// The root package imports this one, so it uses only the standard library.
package usertext

import (
	"fmt"
	"io"
	"strings"
	"unicode"
)

// maxSize is several times the size of a system's CA bundle.
const maxSize = 4 << 20

// ErrTooLarge is the error of [ReadAll] for content past the limit.
var ErrTooLarge = fmt.Errorf("larger than %d MiB", maxSize>>20)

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

// Lines decodes the content of a file and returns its lines, without their endings.
func Lines(content string) []string {
	text := strings.ReplaceAll(Decode(content), "\r\n", "\n")
	return strings.Split(strings.ReplaceAll(text, "\r", "\n"), "\n")
}

// ReadAll returns the undecoded content of r. It fails on content that is too large.
func ReadAll(r io.Reader) (string, error) {
	b, err := io.ReadAll(io.LimitReader(r, maxSize+1))
	if len(b) > maxSize {
		return "", ErrTooLarge
	}
	return string(b), err
}

// ReadLine returns the first line of r that is not blank, decoded and cleaned, or "" if
// there is none. It does not wait for the end of r, and may read beyond that line.
func ReadLine(r io.Reader) (string, error) {
	buf := make([]byte, 64<<10)
	for n := 0; ; {
		m, err := r.Read(buf[n:])
		n += m
		if err != nil && err != io.EOF {
			return "", err
		}
		content, ended := string(buf[:n]), err == io.EOF || n == len(buf)
		if strings.Contains(content, "\x00") { // UTF-16 may arrive in halves of a character.
			content = content[:n&^1]
		}
		lines := Lines(content)
		for i, line := range lines {
			if line = Clean(line); line != "" && (ended || i < len(lines)-1) {
				return line, nil
			}
		}
		if ended {
			return "", nil
		}
	}
}
