package servertest

import (
	"os"
	"os/exec"
	"sync"
	"testing"
)

// RemoveAtExit removes dir after this process exits, even if it is killed. A
// shell does the work when it reads EOF from a pipe that this process holds
// open. It tries twice, because a dying server can still create files.
func RemoveAtExit(dir string) error {
	cmd := exec.Command("sh", "-c", `trap '' INT TERM; read -r _; rm -rf "$1" || { sleep 1; rm -rf "$1"; }`, "sh", dir)
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	exitPipes.Store(dir, in)
	return cmd.Start()
}

// exitPipes keeps the garbage collector from closing the pipes of RemoveAtExit.
var exitPipes sync.Map

// Dir returns a new directory that is removed when the test ends. Unlike that of
// TB.TempDir, its path is short enough for a Unix socket.
func Dir(tb testing.TB) string {
	tb.Helper()
	dir, err := os.MkdirTemp("", "servertest")
	Check(tb, err)
	tb.Cleanup(func() { os.RemoveAll(dir) })
	if _, ok := tb.(*scope); ok {
		Check(tb, RemoveAtExit(dir))
	}
	return dir
}
