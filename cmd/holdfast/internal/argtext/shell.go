package argtext

import (
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

var (
	shellPreamble = lazyregexp.New(`^\s*(?:(?:cd\s+\S+\s*(?:&&|;)|exec|\w+=(?:"[^"\\]*"|'[^']*'|[\w./:@,+=%-])*)\s+)*`)
	plainWords    = lazyregexp.New(`^(?:[\w./+-]+(?:[ \t]+|$))*(?:[\w./+-]+;)?`)
)

// CommandWords returns the first words of a shell command, up to one with special characters. It
// skips a leading cd and assignments. The names of cron jobs depend on its first word.
func CommandWords(script string) []string {
	words := plainWords().FindString(shellPreamble().ReplaceAllString(script, ""))
	return strings.Fields(strings.TrimSuffix(words, ";"))
}

// IsWrapper reports whether the named program only runs a command among its arguments.
func IsWrapper(program string) bool {
	switch program {
	case "chronic", "env", "flock", "ionice", "nice", "nohup", "setsid", "stdbuf", "sudo", "time", "timeout":
		return true
	}
	return false
}
