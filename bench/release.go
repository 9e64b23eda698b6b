package main

import (
	"os"
	"os/exec"
	"path/filepath"
)

// release is the earlier version that the working tree is compared with.
var release = contestant{name: "v0.2.0", library: "Holdfast", commit: "c920afb82664be2417c27947d2340c25b09a7385"}

// source returns a directory with the contestant's version of the repository.
func (t *trial) source() string {
	commit := t.contestant.commit
	if commit == "" {
		return ".."
	}
	if exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		t.Fatalf("no source for %s; run git fetch origin %s, or pass -without %[1]s", t.contestant.name, commit)
	}
	tree := t.TempDir()
	archive := filepath.Join(tree, "source.tar")
	t.runTool(nil, "git", "-C", "..", "archive", "-o", archive, commit)
	t.runTool(nil, "tar", "-xf", archive, "-C", tree)
	return tree
}

// build compiles the contestant's version of the program in dir, and returns its path.
func (t *trial) build(dir string) string {
	path := filepath.Join(t.TempDir(), filepath.Base(dir))
	// With -trimpath, the build cache serves every copy of a release.
	t.runTool(nil, "go", "-C", filepath.Join(t.source(), dir), "build", "-trimpath", "-buildvcs=false", "-o", path)
	return path
}

func (t *trial) runTool(env []string, argv ...string) *os.ProcessState {
	cmd := exec.CommandContext(t.ctx, argv[0], argv[1:]...)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%v: %v\n%s", cmd, err, out)
	}
	return cmd.ProcessState
}
