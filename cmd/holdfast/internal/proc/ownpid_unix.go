//go:build unix

package proc

import (
	"fmt"
	"os"
	"slices"
	"strconv"
	"syscall"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
)

// With these variables, systemd names the one process that may use its sockets and its watchdog.
var pidVariables = []string{"LISTEN_PID", "WATCHDOG_PID"}

// starterName is argv[0] of a process that puts its ID into pidVariables and then becomes the
// command. Go can run no code between fork and exec.
const starterName = "lock-starter"

// withOwnPID returns how to start a command so that it takes this process's place in pidVariables.
func withOwnPID(path string, args, env []string) (string, []string) {
	self := strconv.Itoa(os.Getpid())
	if !slices.ContainsFunc(pidVariables, func(name string) bool { return slices.Contains(env, name+"="+self) }) {
		return path, args
	}
	return Executable(), append([]string{starterName, self, path}, args...)
}

// init runs on the main thread, which alone has the parent-death signal that the command must keep.
func init() {
	if len(os.Args) < 4 || os.Args[0] != starterName {
		return
	}
	for _, name := range pidVariables {
		if os.Getenv(name) == os.Args[1] {
			os.Setenv(name, strconv.Itoa(syscall.Getpid()))
		}
	}
	err := Exec(Spec{Path: os.Args[2], Args: os.Args[3:], Env: os.Environ()})
	fmt.Fprintln(os.Stderr, "holdfast:", err)
	os.Exit(exit.Code(err))
}
