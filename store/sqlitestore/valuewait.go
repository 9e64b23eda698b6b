package sqlitestore

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// WaitValue implements driver.ValueStore. It watches the name's wake file, or else polls.
func (s *Store) WaitValue(ctx context.Context, name string, version int64) error {
	err := s.withDB(ctx, func(odb *openDB) error { return odb.waitValue(ctx, name, version) })
	if err != nil { // the caller's Get reports it
		err = s.pause(ctx, nil, time.After(pollInterval))
	}
	return err
}

func (odb *openDB) waitValue(ctx context.Context, name string, version int64) error {
	for {
		touched := odb.touches.next(wakeFile(name)) // before the read, so that no Put is missed
		var poll <-chan time.Time
		if odb.notifier.watchLock(name) == nil {
			poll = time.After(pollInterval)
		}
		if v, err := odb.value(ctx, name); err != nil || v.Version != version {
			return err
		}
		if err := odb.store.pause(ctx, touched, poll); err != nil {
			return err
		}
	}
}

// pause waits for either channel. It fails if ctx is done or the store is closed.
func (s *Store) pause(ctx context.Context, touched <-chan struct{}, poll <-chan time.Time) error {
	select {
	case <-touched:
	case <-poll:
	case <-s.done:
	case <-ctx.Done():
	}
	if s.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}

// fileSignals passes events on wake files to the calls of WaitValue.
type fileSignals struct {
	mu     sync.Mutex // guards byFile
	byFile map[string]chan struct{}
}

// next returns a channel that is closed at the file's next event.
func (f *fileSignals) next(file string) <-chan struct{} {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byFile == nil {
		f.byFile = map[string]chan struct{}{}
	}
	if f.byFile[file] == nil {
		f.byFile[file] = make(chan struct{})
	}
	return f.byFile[file]
}

// signal reports an event on file, or on all files if it is "".
func (f *fileSignals) signal(file string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name, c := range f.byFile {
		if file == "" || file == name {
			close(c)
			delete(f.byFile, name)
		}
	}
}
