package driver_test

import (
	"strings"
	"testing"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/driver"
)

// FuzzCheckName checks that a valid name is UTF-8 without control characters, and has
// a Redis Cluster hash tag if it has braces. Each error must be one printable line.
func FuzzCheckName(f *testing.F) {
	for _, name := range []string{"", "a", "a{b}c", "{}", "}{", "a{b", "ä\xff", "a\n", "\u0085", strings.Repeat("x", 1025)} {
		f.Add(name)
	}
	f.Fuzz(func(t *testing.T, name string) {
		if err := driver.CheckName(name); err != nil {
			if msg := err.Error(); strings.ContainsFunc(msg, unicode.IsControl) || len(msg) > 512 {
				t.Errorf("CheckName(%q) = %q, want one short printable line", name, msg)
			}
			return
		}
		switch {
		case name == "" || len(name) > driver.MaxNameBytes:
			t.Errorf("a name of %d bytes is accepted", len(name))
		case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
			t.Errorf("%q is accepted", name)
		case strings.ContainsAny(name, "{}") && hashTag(name) == "":
			t.Errorf("%q is accepted but has no hash tag", name)
		}
	})
}

// hashTag returns the text between the first "{" and the next "}". If it is empty,
// Redis Cluster hashes the whole name.
func hashTag(name string) string {
	_, rest, _ := strings.Cut(name, "{")
	tag, _, ok := strings.Cut(rest, "}")
	if !ok {
		return ""
	}
	return tag
}
