package redistest

import (
	"io"
	"os/exec"
)

// removeLater removes a folder when this process has ended, however that ends:
// nothing of its own runs then. A shell waits for the end of a pipe.
func removeLater(dir string) error {
	cmd := exec.Command("sh", "-c", `trap '' INT TERM; read -r _; rm -rf "$1"`, "sh", dir)
	in, err := cmd.StdinPipe()
	if err != nil {
		return err
	}
	untilTheEnd = append(untilTheEnd, in)
	return cmd.Start()
}

// untilTheEnd keeps pipes from being closed as garbage.
var untilTheEnd []io.Closer
