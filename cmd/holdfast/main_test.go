//go:build unix

package main

import (
	"flag"
	"fmt"
	"os"
	"os/signal"
	"syscall"
	"testing"
	"time"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/clitest"
	"github.com/holdfast-go/holdfast/internal/machine"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestMain installs the test binary as holdfast and as the helper commands, so that
// tests run real processes. These inherit GOCOVERDIR, so coverage includes them
// unless they are killed or replaced by exec.
func TestMain(m *testing.M) {
	testscript.Main(testRunner{m}, map[string]func(){
		"holdfast": holdfastMain,
		"hold":     tool(hold),
		"beat":     tool(beat),
		"stamp":    tool(stamp),
		"catch":    tool(catch),
		"lockdb":   tool(lockdb),
		"take":     tool(take),
		"notify":   tool(notify),
	})
}

// testRunner prepares the test process. It catches signals that were ignored at
// startup, as under nohup, because child processes would ignore them too. It also
// raises the parallelism, because most tests only wait.
type testRunner struct{ *testing.M }

func (t testRunner) Run() int {
	flag.Parse()
	_ = flag.Set("test.parallel", "8")
	for _, sig := range []os.Signal{syscall.SIGHUP, syscall.SIGINT} {
		if signal.Ignored(sig) {
			signal.Notify(make(chan os.Signal, 1), sig)
		}
	}
	return t.M.Run()
}

// holdfastMain runs main with a fake root directory for container detection.
func holdfastMain() {
	machine.Root = os.DirFS(os.Getenv("TEST_ROOT"))
	main()
}

// TestScripts runs testdata/*.txt, which specify the command. The soak also runs
// testdata/soak/*.txt, which depend on real time.
//
// In the gate's scripts --wait and --max-hold are 3s where they must expire. The
// store has to reply first, and 3s is the timeout of any request.
func TestScripts(t *testing.T) {
	testscript.Run(t, scriptParams("testdata"))
	if testutil.Soak {
		testscript.Run(t, scriptParams("testdata/soak"))
	}
}

// pastTick returns a full minute in Tokyo, which has no daylight saving time.
func pastTick(hoursAgo time.Duration) time.Time {
	return time.Now().Add(-hoursAgo * time.Hour).Truncate(time.Minute).In(time.FixedZone("Asia/Tokyo", 9*60*60))
}

// dailyAt returns a schedule with the given result of pastTick, and no tick during a test.
func dailyAt(tick time.Time) string {
	return fmt.Sprintf("CRON_TZ=%s %d %d * * *", tick.Location(), tick.Minute(), tick.Hour())
}

func scriptParams(dir string) testscript.Params {
	return testscript.Params{
		Dir:                 dir,
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Setup: func(e *testscript.Env) error {
			tb := e.T().(testing.TB)
			e.Values[testKey{}] = tb
			e.Setenv("HOME", e.WorkDir+"/home")
			e.Setenv("XDG_STATE_HOME", e.WorkDir+"/state")
			e.Setenv("HOLDFAST_STORE", "sqlite:") // A script tests the default with env -u.
			e.Setenv("TEST_ROOT", e.WorkDir+"/root")
			e.Setenv("AWS_EC2_METADATA_DISABLED", "true")
			e.Setenv("CLOSED", clitest.ClosedAddr(tb))
			e.Setenv("CLOSED2", clitest.ClosedAddr(tb))
			tick := pastTick(0)
			e.Setenv("SCHEDULE", dailyAt(tick))
			e.Setenv("TICK", tick.Format(time.RFC3339))
			e.Setenv("TICK_UTC", tick.UTC().Format(time.RFC3339))
			e.Setenv("EARLIER_SCHEDULE", dailyAt(pastTick(13)))
			return os.MkdirAll(e.WorkDir+"/root", 0o755)
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"waitfile": scriptWaitFile,
			"waitgrep": scriptWaitGrep,
			"waitout":  scriptWaitOutput,
			"exit":     scriptExit,
			"lines":    scriptLines,
			"need":     scriptNeed,
			"server":   scriptServer,
		},
	}
}
