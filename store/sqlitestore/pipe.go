package sqlitestore

import (
	"encoding/binary"
	"hash/fnv"
	"io"
	"os"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// A client that has taken a ticket reads a named pipe. Unlike inotify instances, pipes
// have no low limit per user, and a message can name one waiter.

// A message is a waiter's key plus one of the kinds below. It is only a hint: the
// database decides who holds a lock.
type message uint64

const (
	retryMessage message = 0 // call Try
	watchMessage message = 1 // watch the current hold

	messageSize = 8
	// minPipeSize is the least capacity of a pipe, in bytes.
	minPipeSize = 4096
	pipePrefix  = "pipe-"
)

func waiterKey(name, owner string) message {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	_, _ = h.Write([]byte(owner))
	return message(h.Sum64() << 1)
}

func pipePath(d statedir.Dir, id string) string { return d.File(pipePrefix + id) }

// createPipe creates and opens a client's pipe. The pipe then becomes write-only, because
// a program that reads every file in the directory would block on it.
func createPipe(d statedir.Dir, id string) (*os.File, error) {
	f, err := createFIFO(pipePath(d, id))
	if err == nil {
		if err = f.Chmod(d.FileMode() & 0o222); err == nil {
			return f, nil
		}
		_ = f.Close()
	}
	removePipe(d, id)
	return nil, err
}

func removePipe(d statedir.Dir, id string) { _ = os.Remove(pipePath(d, id)) }

// send writes m to a client's pipe without blocking.
func send(d statedir.Dir, id string, m message) error {
	return writeFIFO(pipePath(d, id), binary.BigEndian.AppendUint64(nil, uint64(m)))
}

// readMessages calls handle for each message until reading fails. It calls overflow if
// the pipe may have been full.
func readMessages(pipe io.Reader, handle func(message), overflow func()) {
	buf := make([]byte, minPipeSize)
	for {
		n, err := pipe.Read(buf)
		if err != nil {
			return
		}
		for b := buf[:n]; len(b) >= messageSize; b = b[messageSize:] {
			handle(message(binary.BigEndian.Uint64(b)))
		}
		if n == len(buf) {
			overflow()
		}
	}
}
