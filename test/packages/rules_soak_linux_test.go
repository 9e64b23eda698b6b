//go:build soak

package packages

import (
	"encoding/json"
	"maps"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A manifest is the package.json of a tarball.
type manifest struct {
	Name, Version, License string
	Private                bool
	Repository             struct{ URL string }
	OptionalDependencies   map[string]string
	Scripts                map[string]string
}

func readManifest(t *testing.T, tarball string) (m manifest) {
	servertest.Check(t, json.Unmarshal([]byte(run(t, ".", nil, "tar", "-xzOf", tarball, "package/package.json")), &m))
	return m
}

func glob(t *testing.T, pattern string, want int) []string {
	t.Helper()
	names, err := filepath.Glob(pattern)
	if len(names) != want {
		t.Fatalf("files that match %s: %q, %v; want %d", pattern, names, err, want)
	}
	return names
}

// pypiProblems returns a line for each rule of PyPI that one of the wheels breaks.
func pypiProblems(t *testing.T, wheels ...string) string {
	return run(t, ".", nil, append([]string{pythonTools(t) + "/python", "testdata/pypi_rules.py"}, wheels...)...)
}

// packAll returns a folder whose folder "release" has the clients' packages, with empty commands.
func packAll(t *testing.T, version string) (workspace string) {
	workspace = t.TempDir()
	addCommand(t, workspace+"/release", version, os.DevNull, allSystems(t)...)
	return workspace
}

// Local registries take almost anything, so this test has the rules of the real ones.
func TestPlainVersionsMeetTheRulesOfTheRegistries(t *testing.T) {
	testutil.NeedCommand(t, "npm")
	systems := len(allSystems(t))
	for _, version := range []string{"v0.6.0", "v1.0.0-rc.1"} {
		t.Run(version, func(t *testing.T) {
			dir := packAll(t, version)
			runStep(t, dir, nil, "Select the wheels for PyPI")
			wheels := glob(t, dir+"/dist/*", systems-1)
			run(t, dir, nil, append([]string{pythonTools(t) + "/twine", "check", "--strict"}, wheels...)...)
			if problems := pypiProblems(t, wheels...); problems != "" {
				t.Errorf("PyPI would refuse:\n%s", problems)
			}

			client, others := readManifest(t, find(t, dir, "release/holdfast-[0-9]*.tgz")), map[string]string{}
			for _, tarball := range glob(t, dir+"/release/*.tgz", systems+1) {
				m := readManifest(t, tarball)
				// npm accepts a provenance only from the repository that the package names.
				if m.Repository.URL != "git+https://"+module+".git" {
					t.Errorf("%s has the repository %q", m.Name, m.Repository.URL)
				}
				if m.Private || "v"+m.Version != version || m.License == "" || len(m.Scripts) > 0 {
					t.Errorf("want a public package of %s with a license and no scripts: %+v", version, m)
				}
				if m.Name != client.Name {
					others[m.Name] = m.Version
				}
			}
			if len(others) != systems || !maps.Equal(client.OptionalDependencies, others) {
				t.Errorf("the client depends on %v, but the release has %v", client.OptionalDependencies, others)
			}
		})
	}
}

func TestOtherVersionsCannotBePublished(t *testing.T) {
	testutil.NeedCommand(t, "npm")
	systems := len(allSystems(t))
	for _, version := range []string{privateVersion, "v1.2.3-nightly"} {
		dir := packAll(t, version)
		if problems := pypiProblems(t, glob(t, dir+"/release/*.whl", systems)...); strings.Count(problems, "classifier is private") != systems {
			t.Errorf("a wheel of %s is not private:\n%s", version, problems)
		}
		for _, tarball := range glob(t, dir+"/release/*.tgz", systems+1) {
			if m := readManifest(t, tarball); !m.Private || len(m.OptionalDependencies) > 0 {
				t.Errorf("want a private package without dependencies: %+v", m)
			}
		}
	}
}
