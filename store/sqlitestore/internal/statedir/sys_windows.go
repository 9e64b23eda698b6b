package statedir

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"golang.org/x/sys/windows"
)

// CheckPlatform returns an error on an operating system that the store does not support.
func CheckPlatform() error { return nil }

// remoteFSType describes dir's file system if other machines may share it, and returns ""
// otherwise.
func remoteFSType(dir string) (string, error) {
	if isRemote(dir) || isRemote(finalPath(dir)) {
		return "a network drive", nil
	}
	_, err := os.Stat(dir)
	return "", errors.Unwrap(err)
}

// isRemote reports whether path names a share or a drive that is mapped to one.
func isRemote(path string) bool {
	if strings.HasPrefix(path, `\\?\`) || strings.HasPrefix(path, `\\.\`) {
		path = path[len(`\\?\`):]
	}
	if strings.HasPrefix(path, `\\`) || strings.HasPrefix(strings.ToUpper(path), `UNC\`) {
		return true
	}
	drive := filepath.VolumeName(path)
	root, err := windows.UTF16PtrFromString(drive + `\`)
	return drive != "" && err == nil && windows.GetDriveType(root) == windows.DRIVE_REMOTE
}

// finalPath resolves links and substituted drives. It returns dir if that fails.
func finalPath(dir string) string {
	f, err := os.Open(dir)
	if err != nil {
		return dir
	}
	defer f.Close()
	buf := make([]uint16, windows.MAX_LONG_PATH)
	if _, err := windows.GetFinalPathNameByHandle(windows.Handle(f.Fd()), &buf[0], uint32(len(buf)), 0); err != nil {
		return dir
	}
	return windows.UTF16ToString(buf)
}

// freeSpace returns the number of bytes available to this user in dir.
func freeSpace(dir string) (int64, error) {
	var free uint64
	name, err := windows.UTF16PtrFromString(dir)
	if err == nil {
		err = windows.GetDiskFreeSpaceEx(name, &free, nil, nil)
	}
	if err != nil {
		return 0, &fs.PathError{Op: "examine", Path: dir, Err: err}
	}
	return int64(free), nil
}
