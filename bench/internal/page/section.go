// Package page edits the generated sections of Markdown pages and draws charts from them.
// It needs only the standard library, so that the gate can run its tests.
package page

import (
	"fmt"
	"os"
	"strings"
)

// Section returns the text between the marker comments of the named section.
func Section(file, name string) (string, error) {
	_, text, _, err := split(file, name)
	return text, err
}

// Replace replaces the text of the named section.
func Replace(file, name, text string) error {
	head, _, tail, err := split(file, name)
	if err != nil {
		return err
	}
	return os.WriteFile(file, []byte(head+"\n\n"+text+"\n"+tail), 0o644)
}

func split(file, name string) (head, text, tail string, err error) {
	b, err := os.ReadFile(file)
	if err != nil {
		return "", "", "", err
	}
	begin, end := "<!-- "+name+": written by bench -->", "<!-- end of "+name+" -->"
	head, rest, _ := strings.Cut(string(b), begin)
	text, tail, ok := strings.Cut(rest, end)
	if !ok {
		err = fmt.Errorf("%s lacks a section; add the lines %q and %q", file, begin, end)
	}
	return head + begin, text, end + tail, err
}
