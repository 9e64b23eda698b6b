package proc

import (
	"fmt"
	"runtime"
	"strings"
)

// isOwnEcho reports whether this program stands in for a command that was not found. Windows has
// echo only inside its shells, which would interpret the arguments.
func isOwnEcho(name string) bool {
	return runtime.GOOS == "windows" && strings.EqualFold(name, "echo")
}

// RunAsEcho reports whether this process was started in place of echo. If so, it prints the
// arguments and returns the exit code.
func RunAsEcho(args []string) (code int, ok bool) {
	if len(args) == 0 || !isOwnEcho(args[0]) {
		return 0, false
	}
	if _, err := fmt.Println(strings.Join(args[1:], " ")); err != nil {
		return 1, true
	}
	return 0, true
}
