package crontab

import (
	"errors"
	"strings"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/usertext"
)

// readLine returns a line for parseLine. Only a plain comment may have bytes that cannot be decoded.
// A job's default name is a hash of its line, so a replica with a converted copy of the file would
// give the job another name, and would run it too.
func (p *parser) readLine(written string) (string, error) {
	line := usertext.Clean(written)
	// Such bytes count as the replacement character, which is ordinary text only in a UTF-8 file.
	if p.isUTF8 || !strings.ContainsRune(line, utf8.RuneError) {
		return line, nil
	}
	// In the file's own encoding, each of them may be a space.
	spaced := strings.ReplaceAll(strings.ToValidUTF8(line, " "), "\ufffd", " ")
	if strings.HasPrefix(line, "#") && !p.affectsJob(spaced) {
		return spaced, nil
	}
	return "", errors.New("the line is not UTF-8 text; save the file as UTF-8")
}

// affectsJob reports whether a comment may give flags to the next job, or take them away.
func (p *parser) affectsJob(comment string) bool {
	text := usertext.Clean(strings.TrimLeft(comment, "#"))
	if directiveForm().MatchString(text) || ownComment().MatchString(text) {
		return true
	}
	times, _ := splitTimes(text)
	return p.directive != nil && (len(times) >= 5 || isSchedule(times))
}
