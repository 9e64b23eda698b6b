package filewatch

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"unsafe"
)

// Supported reports whether file notifications are supported on this system.
const Supported = true

// watcher reports when chosen files in a directory are touched, or closed after being
// open for writing. Liveness checks and the exits of other clients generate no events.
type watcher struct {
	dir  string
	file *os.File

	mu      sync.Mutex       // guards the following
	names   map[int32]string // by watch descriptor
	watched map[string]bool
}

// fileEvents is the inotify mask for files in the directory.
const fileEvents = syscall.IN_ATTRIB | syscall.IN_CLOSE_WRITE

func newWatcher(dir string) (*watcher, error) {
	fd, err := syscall.InotifyInit1(syscall.IN_CLOEXEC | syscall.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("inotify: %w", err)
	}
	// Moving or deleting the directory loses all its locks.
	const mask = syscall.IN_MOVE_SELF | syscall.IN_DELETE_SELF | syscall.IN_ONLYDIR
	if _, err := syscall.InotifyAddWatch(fd, dir, mask); err != nil {
		_ = syscall.Close(fd)
		return nil, fmt.Errorf("inotify: %s: %w", dir, err)
	}
	return &watcher{
		dir: dir, file: os.NewFile(uintptr(fd), "inotify"),
		names: map[int32]string{}, watched: map[string]bool{},
	}, nil
}

// add watches the named file until it is deleted.
func (w *watcher) add(name string) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.watched[name] {
		return nil
	}
	conn, err := w.file.SyscallConn()
	if err != nil {
		return err
	}
	var wd int
	closed := conn.Control(func(fd uintptr) {
		wd, err = syscall.InotifyAddWatch(int(fd), filepath.Join(w.dir, name), fileEvents|syscall.IN_DONT_FOLLOW)
	})
	if err := cmp.Or(closed, err); err != nil {
		return fmt.Errorf("inotify: %s: %w", name, err)
	}
	w.names[int32(wd)], w.watched[name] = name, true
	return nil
}

// read calls handle with the file name of each event, or with "" if events were lost
// or the directory is gone. It returns nil when w is closed, and an error if reading
// fails.
func (w *watcher) read(handle func(file string)) error {
	buf := make([]byte, 4096)
	for {
		n, err := w.file.Read(buf)
		if errors.Is(err, os.ErrClosed) {
			return nil
		}
		if err != nil {
			_ = w.file.Close()
			return err
		}
		w.parseEvents(buf[:n], handle)
	}
}

// parseEvents calls handle for each event in b.
func (w *watcher) parseEvents(b []byte, handle func(file string)) {
	for len(b) >= syscall.SizeofInotifyEvent {
		e := (*syscall.InotifyEvent)(unsafe.Pointer(&b[0]))
		b = b[syscall.SizeofInotifyEvent+int(e.Len):]
		w.mu.Lock()
		name := w.names[e.Wd]
		if e.Mask&syscall.IN_IGNORED != 0 {
			delete(w.names, e.Wd)
			delete(w.watched, name)
		}
		w.mu.Unlock()
		handle(name)
	}
}

func (w *watcher) close() { _ = w.file.Close() }
