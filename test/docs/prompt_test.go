package docs

import (
	"regexp"
	"strings"
	"testing"
)

var (
	shellBlock = regexp.MustCompile("(?ms)^ *```(sh|bash|zsh|shell|console)\n(.*?)^ *```$")
	typedLine  = regexp.MustCompile(`(?m)^ *\$ (.*\\\n)*.*`)
	quotedText = regexp.MustCompile(`\\.|'[^']*'|"(\\.|[^"\\])*"`)
)

// promptTrap returns what zsh would misread in commands that are pasted at its prompt.
func promptTrap(commands string) string {
	for _, text := range quotedText.FindAllString(commands, -1) {
		if text[0] == '"' && regexp.MustCompile(`![^\s=(]`).MatchString(text) {
			return "a ! in double quotes, which refers to the history"
		}
	}
	unquoted := quotedText.ReplaceAllString(commands, "''")
	switch {
	case regexp.MustCompile(`(^|[\s;&])#`).MatchString(unquoted):
		return "a comment, which becomes a command or its arguments"
	case regexp.MustCompile(`\s(--[a-z-]+=)?[a-z0-9+]+:\S*[?\[]`).MatchString(unquoted):
		return "a URL that needs quotes, because it is a pattern for files"
	}
	return ""
}

// The default shell of macOS is zsh. A block that is a script says so with its first line.
func TestCommandsCanBePastedIntoZsh(t *testing.T) {
	for _, name := range files(t, "*.md") {
		for _, block := range shellBlock.FindAllStringSubmatch(read(t, name), -1) {
			language, commands := block[1], strings.TrimSpace(block[2])
			if strings.HasPrefix(commands, "#!") {
				continue
			}
			if language == "console" {
				commands = strings.Join(typedLine.FindAllString(commands, -1), "\n")
			}
			if trap := promptTrap(commands); trap != "" {
				t.Errorf("%s: this block has %s:\n%s", name, trap, commands)
			}
		}
	}
}

func TestTrapsOfZshAreRecognized(t *testing.T) {
	for commands, want := range map[string]bool{
		"make test # it's short":             true,
		"# first\nmake":                      true,
		`trap "kill $!" EXIT`:                true,
		"holdfast ls --store redis://h?a=b":  true,
		`echo '# text' "a # b" ${#x} $# $!`:  false,
		"holdfast ls --store 'redis://h?a='": false,
	} {
		if trap := promptTrap(commands); (trap != "") != want {
			t.Errorf("%q: got the trap %q, want one: %v", commands, trap, want)
		}
	}
}
