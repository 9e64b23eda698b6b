package redistest

import (
	"os/exec"
	"sync"
)

// removeAtExit removes dir after this process exits, even if it is killed. A
// shell does the work when it reads EOF from a pipe that this process holds
// open.
func removeAtExit(dir string) error {
	cmd := exec.Command("sh", "-c", `trap '' INT TERM; read -r _; rm -rf "$1"`, "sh", dir)
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	exitPipes.Store(dir, in)
	return cmd.Start()
}

// exitPipes keeps the garbage collector from closing the pipes of removeAtExit.
var exitPipes sync.Map
