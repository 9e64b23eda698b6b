package filewatch

import "sync"

// Signals passes the events of a Notifier to goroutines that wait for them. The zero value
// is ready for concurrent use.
type Signals struct {
	mu     sync.Mutex // guards byFile
	byFile map[string]chan struct{}
}

// Next returns a channel that is closed at the file's next event.
func (f *Signals) Next(file string) <-chan struct{} {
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

// Signal reports an event on file, or on all files if it is "".
func (f *Signals) Signal(file string) {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name, c := range f.byFile {
		if file == "" || file == name {
			close(c)
			delete(f.byFile, name)
		}
	}
}
