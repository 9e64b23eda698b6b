package docs

import (
	"regexp"
	"strings"
	"testing"
)

const maxSteps = 15

// stepsIn counts the rows of tables, and the sentences that join steps whose error names the remedy.
func stepsIn(text string) int {
	rows := strings.Count(text, "\n| ") - 2*strings.Count(text, "\n| If you |")
	return rows + strings.Count(text, "\nAn error names the remedy")
}

func TestUpgradeStepsAreGroupedInShortTables(t *testing.T) {
	for _, part := range regexp.MustCompile(`(?m)^##`).Split(read(t, "CHANGELOG.md"), -1) {
		heading, _, _ := strings.Cut(part, "\n")
		if n := stepsIn(part); n > maxSteps {
			t.Errorf("##%s has %d steps, want at most %d", heading, n, maxSteps)
		} else if n > 0 && !strings.HasPrefix(heading, "## ") {
			t.Errorf("##%s has steps without a heading for their readers", heading)
		}
	}
}

func TestOpenReleaseHasFewUpgradeSteps(t *testing.T) {
	open := strings.Split(read(t, "CHANGELOG.md"), "\n## ")[1]
	if n := stepsIn(open); n > maxSteps {
		t.Errorf("the open release has %d upgrade steps, want at most %d", n, maxSteps)
	}
}
