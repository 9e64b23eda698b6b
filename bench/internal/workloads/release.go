package workloads

import (
	"os"
	"os/exec"
	"path/filepath"
)

// source returns a directory with the contestant's version of the repository.
func (t *trial) source() string {
	commit := t.contestant.Commit
	if commit == "" {
		return ".."
	}
	if exec.Command("git", "cat-file", "-e", commit+"^{commit}").Run() != nil {
		t.Fatalf("no source for %s; run git fetch origin %s, or pass -without %[1]s", t.contestant.Name, commit)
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

// buildPresentWorker compiles the working tree's worker with the contestant's release, whose own
// worker may lack an operation. The program stays in build, so that the next run need not link it.
func (t *trial) buildPresentWorker() string {
	module := filepath.Join(t.source(), "bench")
	sources := filepath.Join(module, "internal/contestants")
	t.check(os.RemoveAll(sources))
	t.check(os.CopyFS(sources, os.DirFS("internal/contestants")))
	path, err := filepath.Abs("../build/bench-worker-" + t.contestant.Name)
	t.check(err)
	t.runTool(nil, "go", "-C", module, "build", "-trimpath", "-buildvcs=false", "-o", path, "./internal/contestants/worker")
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
