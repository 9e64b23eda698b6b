package sqlitestore

import (
	"fmt"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"unsafe"
)

// canWatch reports whether file notifications are supported on this system.
const canWatch = true

// watcher reports the files in a directory that are touched, or closed after being
// open for writing. It subscribes to no other file events, so liveness checks and
// SQLite's I/O generate none.
type watcher struct {
	file    *os.File
	closing atomic.Bool
}

// fileEvents is the inotify mask for files in the directory.
const fileEvents = syscall.IN_ATTRIB | syscall.IN_CLOSE_WRITE

func newWatcher(dir string) (*watcher, error) {
	fd, err := syscall.InotifyInit1(syscall.IN_CLOEXEC | syscall.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("inotify: %w", err)
	}
	// Moving or deleting the directory loses all its locks.
	const mask = fileEvents | syscall.IN_MOVE_SELF | syscall.IN_DELETE_SELF | syscall.IN_ONLYDIR
	if _, err := syscall.InotifyAddWatch(fd, dir, mask); err != nil {
		_ = syscall.Close(fd)
		return nil, fmt.Errorf("inotify: %s: %w", dir, err)
	}
	return &watcher{file: os.NewFile(uintptr(fd), "inotify")}, nil
}

// read calls handle with the file name of each event, or with "" if events were lost
// or the directory is gone. It returns nil when w is closed, and an error if reading
// fails.
func (w *watcher) read(handle func(file string)) error {
	buf := make([]byte, 64*(syscall.SizeofInotifyEvent+syscall.NAME_MAX+1))
	for {
		n, err := w.file.Read(buf)
		if w.closing.Load() {
			return nil
		}
		if err != nil {
			_ = w.file.Close()
			return err
		}
		parseEvents(buf[:n], handle)
	}
}

// parseEvents calls handle for each relevant event in b.
func parseEvents(b []byte, handle func(file string)) {
	for len(b) >= syscall.SizeofInotifyEvent {
		e := (*syscall.InotifyEvent)(unsafe.Pointer(&b[0]))
		end := syscall.SizeofInotifyEvent + int(e.Len)
		name := strings.TrimRight(string(b[syscall.SizeofInotifyEvent:end]), "\x00")
		b = b[end:]
		switch {
		case e.Mask&fileEvents == 0:
			handle("")
		case strings.HasPrefix(name, "wake-"), strings.HasPrefix(name, "client-"):
			handle(name)
		}
	}
}

func (w *watcher) close() {
	w.closing.Store(true)
	_ = w.file.Close()
}
