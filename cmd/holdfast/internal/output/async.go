package output

import (
	"context"
	"io"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/internal/task"
)

// maxWriteWait is how long Write waits for the write to complete. Waiting keeps
// messages in order with the command's own output.
const maxWriteWait = 10 * time.Millisecond

// asyncWriter buffers its output while the underlying writer blocks, as it does
// behind a pager or after Ctrl-S. A blocked message must not delay the termination
// of a command that has lost its lock.
type asyncWriter struct {
	w io.Writer

	mu      sync.Mutex // guards the fields below
	pending []byte
	done    chan struct{} // closed when drain finishes; nil if drain is not running
}

func (a *asyncWriter) Write(b []byte) (int, error) {
	done := make(chan struct{})
	a.mu.Lock()
	a.pending = append(a.pending, b...)
	draining := a.done != nil
	if !draining {
		a.done = done
		go a.drain()
	}
	a.mu.Unlock()
	if !draining {
		task.AwaitBriefly(context.Background(), done, maxWriteWait)
	}
	return len(b), nil
}

func (a *asyncWriter) drain() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for len(a.pending) > 0 {
		b := a.pending
		a.pending = nil
		a.mu.Unlock()
		a.w.Write(b)
		a.mu.Lock()
	}
	close(a.done)
	a.done = nil
}

func (a *asyncWriter) flush() {
	a.mu.Lock()
	done := a.done
	a.mu.Unlock()
	if done != nil {
		<-done
	}
}
