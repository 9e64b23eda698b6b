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

// The test binary runs a test of its own as a child, to see how that ends. The
// variable says what the test is to do there.
const childEnv = "REDISTEST_CHILD"

func child(t *testing.T, task, tmp string, env ...string) *exec.Cmd {
	cmd := exec.Command(os.Args[0], "-test.v", "-test.count=1", "-test.run=^"+t.Name()+"$")
	cmd.Env = append(os.Environ(), "CI=", "GORACE=atexit_sleep_ms=0", "TMPDIR="+tmp, childEnv+"="+task)
	cmd.Env = append(cmd.Env, env...)
	return cmd
}

// However the test process ends, no server outlives it.
func TestKilledParent(t *testing.T) {
	if os.Getenv(childEnv) != "" {
		shared, own := redistest.Shared(t), redistest.Start(t, redistest.Spec{Clock: true})
		stopped := redistest.Start(t, redistest.Spec{})
		stopped.Stop()
		fmt.Println("servers", shared.Pid(), own.Pid(), stopped.Pid())
		select {}
	}
	if runtime.GOOS != "linux" {
		t.Skip("not applicable: this system has no signal for the death of a parent")
	}
	testutil.NeedCommand(t, "redis-server")
	testutil.NeedCommand(t, "gcc")
	cmd := child(t, "run servers", t.TempDir())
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
		if !runs(pid) {
			t.Errorf("server %s does not run", pid)
		}
	}
	if err := cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	_ = cmd.Wait()
	if len(pids) != 3 {
		t.Fatalf("the child started %v", pids)
	}
	for _, pid := range pids {
		testutil.Eventually(t, "server "+pid+" is gone", func() bool { return !runs(pid) })
	}
}

// runs reports whether a process is a Redis server that has not ended.
func runs(pid string) bool {
	stat, err := os.ReadFile(filepath.Join("/proc", pid, "stat"))
	return err == nil && strings.Contains(string(stat), "(redis-server) ") && !strings.Contains(string(stat), ") Z ")
}

func TestStart(t *testing.T) {
	switch os.Getenv(childEnv) {
	case "run":
		redistest.Shared(t)
		redistest.Start(t, redistest.Spec{TLS: true, Unix: true, Clock: runtime.GOOS == "linux"})
		return
	case "run a mistake":
		redistest.Start(t, redistest.Spec{Args: []string{"--maxmemory", "nonsense"}})
		return
	}
	testutil.NeedCommand(t, "redis-server")
	testutil.NeedCommand(t, "gcc")
	missing := "missing redis-server"
	for _, end := range []struct {
		name, task string
		env        []string
		fails      bool
		says       string
	}{
		{"well", "run", nil, false, "--- PASS"},
		{"refused", "run a mistake", nil, true, "argument must be a memory value"},
		{"missing", "run", []string{"PATH="}, false, missing},
		{"missing in CI", "run", []string{"PATH=", "CI=1"}, true, missing},
	} {
		tmp := t.TempDir()
		out, err := child(t, end.task, tmp, end.env...).CombinedOutput()
		if (err != nil) != end.fails || !strings.Contains(string(out), end.says) {
			t.Errorf("%s: %v, want a failure: %v, want %q in:\n%s", end.name, err, end.fails, end.says, out)
		}
		if left, err := os.ReadDir(tmp); err != nil || len(left) != 0 {
			t.Errorf("%s left behind: %v, %v", end.name, left, err)
		}
	}
}
