//go:build unix

package commands

import (
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// A block is a fenced block of a page.
type block struct {
	language string
	text     string
	line     int    // of the first line of text
	section  string // the heading of the second level above it
}

func (b block) isShell() bool { return b.language == "sh" || b.language == "console" }

// needsTest reports whether this package is responsible for the block.
func (b block) needsTest() bool {
	return !slices.Contains([]string{"go", "json", "text"}, b.language)
}

// parseBlocks returns the fenced blocks of doc, without the indentation of their fences.
func parseBlocks(doc string) (found []block) {
	var current *block
	var indent, section string
	for i, line := range strings.Split(doc, "\n") {
		language, isFence := strings.CutPrefix(strings.TrimSpace(line), "```")
		switch {
		case isFence && current == nil:
			current = &block{language: language, line: i + 2, section: section}
			indent, _, _ = strings.Cut(line, "`")
		case isFence:
			found, current = append(found, *current), nil
		case current != nil:
			current.text += strings.TrimPrefix(line, indent) + "\n"
		case strings.HasPrefix(line, "## "):
			section = strings.TrimPrefix(line, "## ")
		}
	}
	return found
}

// A command is one shell command of a block.
type command struct {
	text    string
	line    int
	console bool   // whether the page shows its output
	output  string // as shown
}

// commands splits an sh or console block.
func (b block) commands() (found []command, err error) {
	console := b.language == "console"
	unfinished := false
	for i, line := range strings.Split(strings.TrimSuffix(b.text, "\n"), "\n") {
		text, prompted := strings.CutPrefix(line, "$ ")
		switch {
		case unfinished:
			found[len(found)-1].text += "\n" + line
		case console && !prompted && len(found) == 0:
			return nil, fmt.Errorf("line %d: output without a command", b.line+i)
		case console && !prompted:
			found[len(found)-1].output += line + "\n"
			continue
		case strings.TrimSpace(text) == "" || strings.HasPrefix(text, "#"):
			continue
		default:
			found = append(found, command{text: text, line: b.line + i, console: console})
		}
		unfinished = !isComplete(found[len(found)-1].text)
	}
	if unfinished {
		return nil, fmt.Errorf("line %d: the command is incomplete or invalid", found[len(found)-1].line)
	}
	return found, nil
}

// isComplete reports whether bash can parse text without more lines.
func isComplete(text string) bool {
	// An unfinished here-document causes only a warning.
	out, err := exec.Command("bash", "-n", "-c", text).CombinedOutput()
	return err == nil && len(out) == 0 && !strings.HasSuffix(text, `\`)
}

var endsWithAmpersand = regexp.MustCompile(`&\s*(#.*)?$`)

func (c command) inBackground() bool { return endsWithAmpersand.MatchString(c.text) }

func TestCommandsOfABlock(t *testing.T) {
	doc := "1. Text\n\n   ```console\n   $ cat <<E\n   $ a\n   E\n   $ a\n   ```\n" +
		"```sh\n# comment\na \\\n  b\nif a; then\n  b\nfi\n```\n"
	var got []command
	for _, b := range parseBlocks(doc) {
		found, err := b.commands()
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, found...)
	}
	want := []command{
		{text: "cat <<E\n$ a\nE", line: 4, console: true},
		{text: "a", line: 7, console: true},
		{text: "a \\\n  b", line: 11},
		{text: "if a; then\n  b\nfi", line: 13},
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
	for _, b := range []block{{language: "sh", text: "echo 'a\n"}, {language: "console", text: "ls\n"}} {
		if _, err := b.commands(); err == nil {
			t.Errorf("the block %+v was accepted", b)
		}
	}
}
