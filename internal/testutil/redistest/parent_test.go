package redistest_test

import (
	"bufio"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// childEnv names the task of a child process. The tests in this file rerun
// themselves in a child to observe what happens when a test process exits.
const childEnv = "REDISTEST_CHILD"

func childCommand(t *testing.T, task, tmp string, env ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], "-test.v", "-test.count=1", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "CI=", "GORACE=atexit_sleep_ms=0", "TMPDIR="+tmp, childEnv+"="+task)
	cmd.Env = append(cmd.Env, env...)
	return cmd
}

// No server outlives a test process that is killed.
func TestKilledParent(t *testing.T) {
	if os.Getenv(childEnv) != "" {
		shared, own := redistest.Shared(t), redistest.Start(t, redistest.Spec{Clock: true})
		stopped := redistest.Start(t, redistest.Spec{})
		stopped.Freeze()
		fmt.Println("servers", shared.Pid(), own.Pid(), stopped.Pid())
		select {}
	}
	if runtime.GOOS != "linux" {
		t.Skip("not applicable: this system has no parent-death signal")
	}
	testutil.NeedCommand(t, "redis-server")
	testutil.NeedCommand(t, "gcc")
	cmd := childCommand(t, "run servers", t.TempDir())
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var pids []string
	for lines := bufio.NewScanner(out); pids == nil && lines.Scan(); {
		if rest, found := strings.CutPrefix(lines.Text(), "servers "); found {
			pids = strings.Fields(rest)
		}
	}
	for _, pid := range pids {
		if !isRunning(pid) {
			t.Errorf("server %s is not running", pid)
		}
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if len(pids) != 3 {
		t.Fatalf("the child started the servers %v, want 3", pids)
	}
	for _, pid := range pids {
		testutil.Eventually(t, "server "+pid+" is gone", func() bool { return !isRunning(pid) })
	}
}

// isRunning reports whether pid is a live Redis server.
func isRunning(pid string) bool {
	stat, err := os.ReadFile(filepath.Join("/proc", pid, "stat"))
	return err == nil && strings.Contains(string(stat), "(redis-server) ") && !strings.Contains(string(stat), ") Z ")
}

func TestStart(t *testing.T) {
	switch os.Getenv(childEnv) {
	case "run":
		redistest.Shared(t)
		redistest.Start(t, redistest.Spec{TLS: true, Unix: true, Clock: runtime.GOOS == "linux"})
		return
	case "invalid argument":
		redistest.Start(t, redistest.Spec{Args: []string{"--maxmemory", "nonsense"}})
		return
	}
	testutil.NeedCommand(t, "redis-server")
	testutil.NeedCommand(t, "gcc")
	missing := "missing redis-server"
	for _, test := range []struct {
		name, task string
		env        []string
		fails      bool
		output     string
	}{
		{"success", "run", nil, false, "--- PASS"},
		{"startup failure", "invalid argument", nil, true, "argument must be a memory value"},
		{"missing", "run", []string{"PATH="}, false, missing},
		{"missing in CI", "run", []string{"PATH=", "CI=1"}, true, missing},
	} {
		tmp := t.TempDir()
		out, err := childCommand(t, test.task, tmp, test.env...).CombinedOutput()
		if (err != nil) != test.fails || !strings.Contains(string(out), test.output) {
			t.Errorf("%s: %v, want a failure: %v, want %q in:\n%s", test.name, err, test.fails, test.output, out)
		}
		if left, err := os.ReadDir(tmp); err != nil || len(left) != 0 {
			t.Errorf("%s left behind: %v, %v", test.name, left, err)
		}
	}
}
