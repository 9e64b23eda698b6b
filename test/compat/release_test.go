//go:build linux || darwin || freebsd

package compat

import (
	_ "embed"
	"path/filepath"
	"slices"
	"strings"
)

// A version is the name of a release, or current.
type version string

const (
	v010    version = "v0.1.0"
	v020    version = "v0.2.0"
	v030    version = "v0.3.0"
	v040    version = "v0.4.0"
	v050    version = "v0.5.0"
	v060    version = "v0.6.0"
	v070    version = "v0.7.0"
	v080    version = "v0.8.0"
	v090    version = "v0.9.0"
	v0100   version = "v0.10.0"
	current version = "current"
)

//go:embed RELEASES
var releasesFile string

// releases is ordered oldest first.
var releases, commits = parseReleases()

func parseReleases() (all []version, commits map[version]string) {
	commits = map[version]string{}
	for pair := range slices.Chunk(strings.Fields(releasesFile), 2) {
		v := version(pair[0])
		all, commits[v] = append(all, v), pair[1]
	}
	return all, commits
}

// has reports whether v has what was added in the given release.
func (v version) has(added version) bool {
	return v == current || slices.Index(releases, v) >= slices.Index(releases, added)
}

// fixtures returns the directory with the fixtures of a release.
func (v version) fixtures() string { return filepath.Join("testdata", commits[v][:7]) }
