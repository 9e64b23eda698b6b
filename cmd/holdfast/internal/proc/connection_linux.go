package proc

import (
	"bufio"
	"fmt"
	"os"
	"strings"
)

// MayOwnConnection reports whether process pid has the TCP connection from one port of this
// machine to another. A process in another PID namespace can claim the same pid.
func MayOwnConnection(pid int, from, to uint16) bool {
	files := openFiles(pid)
	if len(files) == 0 {
		return false
	}
	table, err := os.Open("/proc/net/tcp")
	if err != nil {
		return false
	}
	defer table.Close()
	const local, remote, inode = 1, 2, 9
	fromPort, toPort := fmt.Sprintf(":%04X", from), fmt.Sprintf(":%04X", to)
	for rows := bufio.NewScanner(table); rows.Scan(); {
		f := strings.Fields(rows.Text())
		if len(f) <= inode || !files["socket:["+f[inode]+"]"] {
			continue
		}
		if strings.HasSuffix(f[local], fromPort) && strings.HasSuffix(f[remote], toPort) {
			return true
		}
	}
	return false
}

// openFiles returns the targets of a process's descriptors, or nothing if they cannot be read.
func openFiles(pid int) map[string]bool {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)
	entries, _ := os.ReadDir(dir)
	files := map[string]bool{}
	for _, entry := range entries {
		if target, err := os.Readlink(dir + entry.Name()); err == nil {
			files[target] = true
		}
	}
	return files
}
