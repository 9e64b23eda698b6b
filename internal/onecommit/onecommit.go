// Package onecommit checks that Holdfast's modules in a program come from one commit.
//
// They share internal packages, such as the SQL stores' rules, and nobody has tested a mixture.
// The modules of a release require each other, so Go raises them together. A commit without a tag
// cannot name its own version, so a program that selects one can get a mixture.
package onecommit

import (
	"fmt"
	"runtime/debug"
	"strings"
	"sync"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

const root = "github.com/holdfast-go/holdfast"

// Check returns an error that names two modules of this program from different commits, if there are any.
var Check = sync.OnceValue(func() error {
	if b, ok := debug.ReadBuildInfo(); ok {
		return check(b)
	}
	return nil
})

func check(b *debug.BuildInfo) error {
	modules := b.Deps
	if b.Main.Sum != "" { // It was installed by version, not built in a clone.
		modules = append([]*debug.Module{&b.Main}, modules...)
	}
	var first *debug.Module
	for _, m := range modules {
		switch {
		case m.Path != root && !strings.HasPrefix(m.Path, root+"/"):
		case first == nil:
			first = m
		case commit(m) != commit(first):
			return fmt.Errorf("this build mixes commits: %s is %s, but %s is %s", first.Path, version(first), m.Path, version(m))
		}
	}
	return nil
}

// version returns the version whose code was built, which is "(devel)" for a folder.
func version(m *debug.Module) string {
	if m.Replace != nil {
		return m.Replace.Version
	}
	return m.Version
}

var timeAndHash = lazyregexp.New(`\d{14}-[0-9a-f]{12}$`)

// commit returns the end of a pseudo-version, or else the version. The start of a pseudo-version
// depends on the module's earlier tags.
func commit(m *debug.Module) string {
	if end := timeAndHash().FindString(version(m)); end != "" {
		return end
	}
	return version(m)
}
