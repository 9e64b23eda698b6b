package crontab

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/usertext"
)

// firstUndecodable returns the number of the first of the lines of content that could not be
// decoded, or 0. In UTF-16, such a line has the replacement character.
func firstUndecodable(content string, lines []string) int {
	if utf8.ValidString(content) {
		return 0
	}
	return 1 + slices.IndexFunc(lines, func(line string) bool { return strings.ContainsRune(line, utf8.RuneError) })
}

// readLine returns a line for parseLine. In a file with an undecodable line, only plain
// comments may be other than ASCII. v0.9.0 reads the whole of such a file as Windows-1252, so its
// replicas would give a job another name, and would run it too.
func (p *parser) readLine(written string) (line string, _ error) {
	line = usertext.Clean(written)
	switch {
	case p.undecodable == 0, asciiOnly(written) == written:
		return line, nil
	case strings.HasPrefix(line, "#") && !p.affectsJob(asciiOnly(line)):
		return asciiOnly(line), nil
	case strings.ContainsRune(written, utf8.RuneError):
		return "", errors.New("the line is not UTF-8 text; save the file as UTF-8")
	}
	return "", fmt.Errorf("the line is not ASCII, and line %d is not UTF-8 text; save the file as UTF-8", p.undecodable)
}

// asciiOnly puts a space for every other character, which may be one in the file's encoding.
func asciiOnly(s string) string {
	return strings.Map(func(r rune) rune {
		if r >= utf8.RuneSelf {
			return ' '
		}
		return r
	}, s)
}

// affectsJob reports whether a comment may give flags to the next job, or take them away.
func (p *parser) affectsJob(comment string) bool {
	text := strings.TrimSpace(strings.TrimLeft(comment, "#"))
	if directiveForm().MatchString(text) || ownComment().MatchString(text) {
		return true
	}
	times, _ := splitTimes(text)
	return p.directive != nil && (len(times) >= 5 || isSchedule(times))
}
