package driver

import (
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"
)

// MaxNameBytes is the maximum length of a lock name.
const MaxNameBytes = 1024

// CheckName returns an error unless name is a valid lock name for every store. A name
// is 1 to 1,024 bytes of UTF-8 without control characters. Redis Cluster uses braces
// as hash tags to assign keys to slots, so the first "{" must be followed by a
// non-empty tag and a "}". A name with a "}" must contain a "{".
func CheckName(name string) error {
	switch {
	case name == "":
		return fmt.Errorf("name is empty; use 1 to %d bytes", MaxNameBytes)
	case len(name) > MaxNameBytes:
		return fmt.Errorf("name %q… has %d bytes: at most %d are allowed; shorten it", truncate(name, 32), len(name), MaxNameBytes)
	case !utf8.ValidString(name):
		return fmt.Errorf("name %q is not UTF-8; encode it first, for example in hex", truncate(name, 64))
	}
	for i, r := range name {
		if unicode.IsControl(r) {
			return fmt.Errorf("name %q has the control character %U at byte %d; remove it", truncate(name, 64), r, i)
		}
	}
	return checkBraces(name)
}

func checkBraces(name string) error {
	open := strings.IndexByte(name, '{')
	if open < 0 {
		if strings.IndexByte(name, '}') >= 0 {
			return fmt.Errorf("name %q has a \"}\" without a \"{\"; remove it", truncate(name, 64))
		}
		return nil
	}
	end := strings.IndexByte(name[open:], '}')
	switch {
	case end < 0:
		return fmt.Errorf("name %q has a \"{\" without a later \"}\"; remove it", truncate(name, 64))
	case end == 1:
		return fmt.Errorf("name %q has empty braces; remove them", truncate(name, 64))
	}
	return nil
}

// truncate shortens s to at most n bytes without splitting a rune.
func truncate(s string, n int) string {
	if len(s) <= n {
		return s
	}
	for n > 0 && !utf8.RuneStart(s[n]) {
		n--
	}
	return s[:n]
}
