package machine

import (
	"io/fs"
	"strconv"
	"strings"
)

const maxThreadsPerCore = 8 // that are ready to run, on a machine that is not overloaded

// IsOverloaded reports whether far more threads want to run than the machine has cores.
// Only Linux tells.
func IsOverloaded(root fs.FS) bool {
	stat, _ := fs.ReadFile(root, "proc/stat")
	var cores, running int
	for line := range strings.Lines(string(stat)) {
		switch key, value, _ := strings.Cut(line, " "); {
		case key == "procs_running":
			running, _ = strconv.Atoi(strings.TrimSpace(value))
		case key != "cpu" && strings.HasPrefix(key, "cpu"):
			cores++
		}
	}
	return running > maxThreadsPerCore*cores
}
