package inspectcmd

import "testing"

func TestNameMatcher(t *testing.T) {
	for _, c := range []struct {
		pattern, name string
		want          bool
	}{
		{"a*", "a/b:c", true},
		{"a?", "aé", true},
		{"a?", "a", false},
		{"a.c", "abc", false},
		{"[a]", "[a]", true},
		{"*(", "x(", true},
		{"a", "ab", false},
	} {
		if got := nameMatcher([]string{c.pattern})(c.name); got != c.want {
			t.Errorf("pattern %q matches %q = %v, want %v", c.pattern, c.name, got, c.want)
		}
	}
}
