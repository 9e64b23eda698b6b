package joboutput

import (
	"errors"
	"io"
	"os"
	"sync"
	"syscall"
	"time"
)

const (
	readBytes = 32 << 10

	// pipeBytes is the most that a pipe holds, unless root has raised Linux's limit.
	pipeBytes = 1 << 20
)

// A stream copies one pipe to the log. Reads never block, so that drain can empty the pipe while
// another goroutine is stuck in a write.
type stream struct {
	r, w, log *os.File
	lines     *lineWriter
	keep      func([]byte)
	written   chan struct{} // closed when the latest goroutine has written all that was read

	mu      sync.Mutex // guards the fields below, and the order of reads
	pending []byte
	ended   bool // no process has the pipe open
	stopped bool // only drain reads
}

func (s *stream) start() {
	conn, _ := s.r.SyscallConn() // It fails only for a nil file.
	s.written = make(chan struct{})
	go func(written chan struct{}) {
		defer close(written)
		var batch []byte
		ready := func(fd uintptr) bool {
			s.mu.Lock()
			defer s.mu.Unlock()
			if batch = nil; s.stopped {
				return true
			}
			s.read(fd)
			batch, s.pending = s.pending, nil
			return len(batch) > 0 || s.ended
		}
		for conn.Read(ready) == nil && len(batch) > 0 {
			s.lines.Write(batch)
		}
	}(s.written)
}

// read reports whether it has added to pending.
func (s *stream) read(fd uintptr) bool {
	var buf [readBytes]byte
	n, err := readNow(fd, buf[:])
	if n <= 0 {
		s.ended = !errors.Is(err, syscall.EAGAIN)
		return false
	}
	s.keep(buf[:n])
	s.pending = append(s.pending, buf[:n]...)
	return true
}

// drain reads what the pipe holds now, and starts to write it. Afterwards, only drain reads.
func (s *stream) drain() {
	s.r.SetReadDeadline(time.Unix(1, 0)) // Wakes the goroutine of start.
	conn, _ := s.r.SyscallConn()
	s.mu.Lock()
	defer s.mu.Unlock()
	s.stopped = true
	conn.Control(func(fd uintptr) {
		for len(s.pending) < pipeBytes && s.read(fd) {
		}
	})
	rest, previous, written := s.pending, s.written, make(chan struct{})
	s.pending, s.written = nil, written
	go func() {
		defer close(written)
		<-previous
		s.lines.Write(rest)
		s.lines.endLine()
	}()
}

// writeAll discards b if the log is closed or full, because the job must go on.
func writeAll(log io.Writer, b []byte) {
	for len(b) > 0 {
		n, err := log.Write(b)
		if !errors.Is(err, syscall.EAGAIN) {
			return
		}
		b = b[n:]
		time.Sleep(10 * time.Millisecond) // Another process has made the shared descriptor nonblocking.
	}
}
