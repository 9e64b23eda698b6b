//go:build unix

package commands

import (
	"regexp"
	"slices"
	"testing"
)

func TestChinesePagesHaveTheSameBlocks(t *testing.T) {
	comment := regexp.MustCompile(`(?m)(^|[ \t]+)(#|//) .*$`)
	code := func(name string) (found []string) {
		for _, b := range parseBlocks(readPage(t, name)) {
			found = append(found, b.language+"\n"+comment.ReplaceAllString(b.text, ""))
		}
		return found
	}
	for _, name := range []string{"tutorial", "mistakes"} {
		if got, want := code(name+".zh-CN.md"), code(name+".md"); !slices.Equal(got, want) {
			t.Errorf("%s.zh-CN.md has the blocks\n%q\nwant\n%q", name, got, want)
		}
	}
}
