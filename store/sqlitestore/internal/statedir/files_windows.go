package statedir

import (
	"errors"
	"io/fs"
	"os"

	"golang.org/x/sys/windows"
)

const noFollow = windows.O_FILE_FLAG_OPEN_REPARSE_POINT

// createEmpty creates an empty file, or returns fs.ErrExist.
func (d Dir) createEmpty(name string) error {
	f, err := d.Create(name)
	if err != nil {
		return err
	}
	return f.Close()
}

// createNew creates a file, which inherits the directory's access control list.
func (d Dir) createNew(name string) (*os.File, error) {
	return openRemovable(d.File(name), windows.GENERIC_READ|windows.GENERIC_WRITE, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE, windows.CREATE_NEW)
}

// OpenWithoutWriters opens a file for reading. It fails if any process has it open for writing.
func OpenWithoutWriters(path string) (*os.File, error) {
	return openRemovable(path, windows.GENERIC_READ, windows.FILE_SHARE_READ, windows.OPEN_EXISTING)
}

// Identify is like os.Lstat, for use with os.SameFile. With the result of os.Lstat, that would
// open the path only when it compares, and without sharing it.
func Identify(path string) (fs.FileInfo, error) {
	f, err := openRemovable(path, windows.FILE_READ_ATTRIBUTES, windows.FILE_SHARE_READ|windows.FILE_SHARE_WRITE, windows.OPEN_EXISTING)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Stat()
}

// openRemovable opens a file so that it can be removed while it is open, unlike os.OpenFile.
func openRemovable(path string, access, share, disposition uint32) (*os.File, error) {
	var h windows.Handle
	name, err := windows.UTF16PtrFromString(path)
	if err == nil {
		h, err = windows.CreateFile(name, access, share|windows.FILE_SHARE_DELETE, nil, disposition, windows.FILE_FLAG_OPEN_REPARSE_POINT, 0)
	}
	if err != nil {
		return nil, &fs.PathError{Op: "open", Path: path, Err: err}
	}
	return os.NewFile(uintptr(h), path), nil
}

func isDiskFull(err error) bool {
	return errors.Is(err, windows.ERROR_DISK_FULL) || errors.Is(err, windows.ERROR_HANDLE_DISK_FULL)
}

// isInUse reports whether another program, such as a virus scanner or a backup, kept a file
// from being opened.
func isInUse(err error) bool { return errors.Is(err, windows.ERROR_SHARING_VIOLATION) }
