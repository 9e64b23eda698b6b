package cli

import (
	"fmt"
	"regexp"
	"runtime/debug"
	"strings"
)

const rootModule = "github.com/holdfast-go/holdfast"

// checkBuild returns an error if Holdfast's modules in the program come from different commits.
// The command's go.mod cannot name its own commit, so go install may select others, and nobody
// has tested such a mixture.
func checkBuild(b *debug.BuildInfo) error {
	if b.Main.Sum == "" { // A clone has one commit.
		return nil
	}
	for _, m := range b.Deps {
		if m.Path != rootModule && !strings.HasPrefix(m.Path, rootModule+"/") {
			continue
		}
		version := m.Version
		if m.Replace != nil {
			version = m.Replace.Version
		}
		if commitOf(version) != commitOf(b.Main.Version) {
			return fmt.Errorf("this build mixes commits: the command is %s, but %s is %s; "+
				"in a clone, check out the commit that you want and run: go install ./cmd/holdfast", b.Main.Version, m.Path, version)
		}
	}
	return nil
}

// commitOf returns the time and hash in a pseudo-version, or else the version. The start of a
// pseudo-version depends on the module's earlier tags.
func commitOf(version string) string {
	if commit := regexp.MustCompile(`\d{14}-[0-9a-f]{12}$`).FindString(version); commit != "" {
		return commit
	}
	return version
}
