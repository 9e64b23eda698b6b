//go:build unix

package main

import (
	"flag"
	"net"
	"os"
	"os/signal"
	"syscall"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestMain makes this binary stand in for the program and for small commands
// that run under it, so that scripts and tests run real processes. These inherit
// GOCOVERDIR, so go test -cover counts what they execute unless they are killed
// or replaced by exec.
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

// TestScripts runs testdata/*.txt, which specify the command. The soak also runs
// testdata/soak/*.txt, which depend on real time.
//
// In the gate's scripts --wait and --max-hold are 3s where they must expire. The
// store has to reply first, and 3s is the timeout of any request.
func TestScripts(t *testing.T) {
	params := testscript.Params{
		Dir:                 "testdata",
		RequireExplicitExec: true,
		RequireUniqueNames:  true,
		Setup: func(e *testscript.Env) error {
			tb := e.T().(testing.TB)
			e.Values[testKey{}] = tb
			e.Setenv("HOME", e.WorkDir+"/home")
			e.Setenv("XDG_STATE_HOME", e.WorkDir+"/state")
			e.Setenv("TEST_ROOT", e.WorkDir+"/root")
			e.Setenv("CLOSED", closedAddr(tb))
			e.Setenv("CLOSED2", closedAddr(tb))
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
	testscript.Run(t, params)
	if testutil.Soak {
		params.Dir = "testdata/soak"
		testscript.Run(t, params)
	}
}

// closedAddr returns an address that refuses connections. An established
// connection reserves the port until the test ends.
func closedAddr(tb testing.TB) string {
	tb.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	defer l.Close()
	client, err := net.Dial("tcp", l.Addr().String())
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { client.Close() })
	server, err := l.Accept()
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { server.Close() })
	return l.Addr().String()
}
