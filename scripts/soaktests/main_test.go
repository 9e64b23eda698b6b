package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestSelectsWhatTheTagAddsOrChanges(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"a_test.go": `package a
			var list []string
			var slow = testutil.Soak
			func (env) rounds() int { return testutil.Rounds(t, 1, 2) }
			func helper() { e.rounds() }
			func TestMain() { _ = slow }
			func TestHelper() { helper() }
			func TestInit() { _ = list }
			func TestVariable() { _ = slow }
			func TestUnchanged() { stores.Named("redis") }`,
		"b_test.go": `package a_test
			func TestProperty() { rapid.Check() }
			func TestStores() { stores.Without(stores.Quorum) }`,
		"a_soak_test.go": `//go:build soak

			package a
			func init() { list = nil }
			func TestAdded() {}`,
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	const want = "TestAdded TestHelper TestInit TestProperty TestStores TestVariable"
	if got, err := soakTests(dir, false); err != nil || strings.Join(got, " ") != want {
		t.Errorf("got %v, %v; want %s", got, err, want)
	}
	if got, err := soakTests(dir, true); err != nil || strings.Join(got, " ") != "TestStores" {
		t.Errorf("with -fixtures, got %v, %v; want TestStores", got, err)
	}
}

// Only test files are analyzed, so a shared helper that varies would go unnoticed.
func TestNoSharedHelperVaries(t *testing.T) {
	for _, dir := range []string{"cmd", "driver", "holdfasttest", "internal", "store"} {
		err := filepath.WalkDir(filepath.Join("../..", dir), func(path string, _ os.DirEntry, err error) error {
			if err != nil || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return err
			}
			text, err := os.ReadFile(path)
			for line := range strings.Lines(string(text)) {
				if code, _, _ := strings.Cut(line, "//"); varying.MatchString(code) {
					t.Errorf("%s uses %s; let the test pass the value in", path, varying.FindString(code))
				}
			}
			return err
		})
		if err != nil {
			t.Error(err)
		}
	}
}
