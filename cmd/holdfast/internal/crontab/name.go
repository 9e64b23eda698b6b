package crontab

import (
	"crypto/sha256"
	"fmt"
	"path"
	"strings"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// maxNameBytes keeps GROUP/NAME within the limit of every store.
const maxNameBytes = 100

// CheckName validates a group, or the name of a job within it.
func CheckName(what, name string) error {
	switch {
	case argtext.IsBlank(name):
		return fmt.Errorf("%s is empty", what)
	case name[0] == '-':
		return fmt.Errorf("%s starts with a hyphen; choose another", what)
	case len(name) > maxNameBytes:
		return fmt.Errorf("%s has %d bytes; use at most %d", what, len(name), maxNameBytes)
	case argtext.HasPassword(name):
		return fmt.Errorf("%s appears to contain a password; choose another", what)
	}
	return driver.CheckName(name)
}

const secretValue = `(?:"[^"]*"|'[^']*'|[^\s&;]+)`

// These match the usual forms of a secret in a command. A short flag has one only in some programs.
var (
	secrets = lazyregexp.New(`(?i)://[^\s/:]*:\S*@|(?:` +
		`(?:pass|passw(?:or)?d|passphrase|pwd|secret|token|(?:api|access|secret|[?&])[_-]?key|auth|authorization)["']?[=:]\s*(?:bearer |basic )?|` +
		`\s--[\w-]*(?:pass|password|passphrase|secret|token|(?:api|access|secret)-?key)\s+|\s(?:-u|--user)\s*[^\s:]+:)` + secretValue)
	shortSecrets = lazyregexp.New(`\b((?:mysql|mariadb|mongo|sshpass|7z|docker login)[^;&|]*?\s-p|(?:redis|valkey)-cli[^;&|]*?\s-a)\s*` + secretValue)
)

// defaultName returns the program and a hash of the line. The hash leaves out secrets, because it
// would confirm a guess. The result must never change: replicas of two releases would each run the job.
func defaultName(zone string, times []string, command string) string {
	program := "sh"
	if words := argtext.CommandWords(command); len(words) > 0 && strings.Trim(path.Base(words[0]), "./") != "" {
		program = path.Base(words[0])
	}
	command = shortSecrets().ReplaceAllString(command, "$1*")
	command = strings.Join(strings.Fields(secrets().ReplaceAllString(command, "*")), " ")
	hash := sha256.Sum256([]byte(zone + "\n" + strings.Join(times, " ") + "\n" + command))
	return fmt.Sprintf("%.40s-%x", program, hash[:5])
}

var defaultNameForm = lazyregexp.New(`^(.+)-([0-9a-f]{10})$`)

// SplitDefaultName returns the parts of a name without its group, if it has the form of a default name.
func SplitDefaultName(name string) (program, hash string, ok bool) {
	m := defaultNameForm().FindStringSubmatch(name)
	if m == nil {
		return "", "", false
	}
	return m[1], m[2], true
}
