package proc

import (
	"bufio"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
)

// A socket is a row of /proc/net/tcp.
type socket struct{ uid, inode string }

// MayOwnConnection reports whether process pid has the TCP connection from one port of this
// machine to another. A process in another PID namespace can claim the same pid.
//
// Even root may be unable to read the descriptors of another user's process. It is then enough
// that this user has opened the connection.
func MayOwnConnection(pid int, from, to uint16) bool {
	files, err := openFiles(pid)
	if errors.Is(err, fs.ErrPermission) {
		uid := userOf(pid)
		return hasConnection(from, to, func(s socket) bool { return s.uid == uid })
	}
	return hasConnection(from, to, func(s socket) bool { return files["socket:["+s.inode+"]"] })
}

// hasConnection reports whether matches returns true for a connection between the ports.
func hasConnection(from, to uint16, matches func(socket) bool) bool {
	table, err := os.Open("/proc/net/tcp")
	if err != nil {
		return false
	}
	defer table.Close()
	const local, remote, uid, inode = 1, 2, 7, 9
	fromPort, toPort := fmt.Sprintf(":%04X", from), fmt.Sprintf(":%04X", to)
	for rows := bufio.NewScanner(table); rows.Scan(); {
		f := strings.Fields(rows.Text())
		if len(f) <= inode || f[inode] == "0" { // A closed connection has no inode, and shows root as its user.
			continue
		}
		samePorts := strings.HasSuffix(f[local], fromPort) && strings.HasSuffix(f[remote], toPort)
		if samePorts && matches(socket{uid: f[uid], inode: f[inode]}) {
			return true
		}
	}
	return false
}

// openFiles returns the targets of a process's descriptors.
func openFiles(pid int) (map[string]bool, error) {
	dir := fmt.Sprintf("/proc/%d/fd/", pid)
	entries, err := os.ReadDir(dir)
	if err != nil {
		return nil, err
	}
	files := map[string]bool{}
	for _, entry := range entries {
		target, err := os.Readlink(dir + entry.Name())
		if errors.Is(err, fs.ErrPermission) {
			return nil, err
		}
		if err == nil { // The process may have closed it meanwhile.
			files[target] = true
		}
	}
	return files, nil
}

// userOf returns the ID of the user who owns a process's new sockets, or "" if that is unknown.
func userOf(pid int) string {
	_, fileSystemUID, _ := strings.CutLast(statusField(pid, "Uid"), "\t")
	return fileSystemUID
}
