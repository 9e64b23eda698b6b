//go:build unix

package main

import (
	"crypto/rand"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestMain makes this binary stand in for the program and for small commands
// that run under it, so that scripts and tests run real processes.
func TestMain(m *testing.M) {
	testscript.Main(tests{m}, map[string]func(){
		"holdfast": program,
		"hold":     tool(hold),
		"beat":     tool(beat),
		"stamp":    tool(stamp),
		"catch":    tool(catch),
		"jam":      tool(jam),
	})
}

// tests are run by a process that ignores no signal, whatever started it: what is
// ignored, as under nohup or in the background of a script, the programs under
// test would inherit. Most of them wait, so more than processors may run.
type tests struct{ *testing.M }

func (t tests) Run() int {
	flag.Parse()
	_ = flag.Set("test.parallel", "8")
	for _, sig := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(sig) {
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
	return t.M.Run()
}

// program is main, with the signs of a container replaced.
func program() {
	hostRoot = os.DirFS(os.Getenv("TEST_ROOT"))
	main()
}

// TestScripts runs testdata/*.txt, which specify the command.
func TestScripts(t *testing.T) {
	redis := redisURL(t)
	testscript.Run(t, testscript.Params{
		Dir:                 "testdata",
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Setup: func(e *testscript.Env) error {
			e.Setenv("HOME", e.WorkDir+"/home")
			e.Setenv("XDG_STATE_HOME", e.WorkDir+"/state")
			e.Setenv("TEST_ROOT", e.WorkDir+"/root")
			prefix := rand.Text() + ":" // of its own for each script
			e.Setenv("REDIS", redis+"?prefix="+prefix)
			e.Setenv("PREFIX", prefix)
			return os.MkdirAll(e.WorkDir+"/root", 0o755)
		},
		Condition: func(name string) (bool, error) {
			if name != "redis" {
				return false, fmt.Errorf("unknown condition %q", name)
			}
			return redis != "", nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"waitfile": scriptWaitFile,
			"waitgrep": scriptWaitGrep,
			"sig":      scriptSignal,
			"exit":     scriptExit,
			"lines":    scriptLines,
			"redis":    func(ts *testscript.TestScript, neg bool, args []string) { scriptRedis(t, ts, neg, args) },
			"server":   func(ts *testscript.TestScript, neg bool, args []string) { scriptServer(t, ts, neg, args) },
		},
	})
}

// redisURL is a Redis server for the scripts, or "" on a system that has none.
func redisURL(t *testing.T) string {
	if _, err := exec.LookPath("redis-server"); err != nil && os.Getenv("CI") == "" {
		return ""
	}
	return redistest.Shared(t).URL()
}
