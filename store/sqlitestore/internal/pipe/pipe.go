// Package pipe sends messages to single waiters of other clients.
//
// A client that has taken a ticket reads a named pipe in the state directory. Unlike inotify
// instances, pipes have no low limit per user, and a message can name one waiter.
package pipe

import (
	"encoding/binary"
	"hash/fnv"
	"os"

	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// A Message is a waiter's Key plus one of the kinds below. It is only a hint: the
// database decides who holds a lock.
type Message uint64

// The kinds of messages.
const (
	Retry Message = 0 // call Try
	Watch Message = 1 // watch the current hold
)

const (
	messageSize = 8
	// minPipeSize is the least capacity of a pipe, in bytes.
	minPipeSize = 4096
	filePrefix  = "pipe-"
)

// Key returns the part of a message that identifies a waiter.
func Key(name, owner string) Message {
	h := fnv.New64a()
	_, _ = h.Write([]byte(name))
	_, _ = h.Write([]byte(owner))
	return Message(h.Sum64() << 1)
}

func pipePath(d statedir.Dir, id string) string { return d.File(filePrefix + id) }

// A Reader is a client's end of its own pipe.
type Reader struct{ file *os.File }

// Create creates and opens a client's pipe. The pipe then becomes write-only, because
// a program that reads every file in the directory would block on it.
func Create(d statedir.Dir, id string) (*Reader, error) {
	f, err := createFIFO(pipePath(d, id))
	if err == nil {
		if err = f.Chmod(d.FileMode() & 0o222); err == nil {
			return &Reader{f}, nil
		}
		_ = f.Close()
	}
	Remove(d, id)
	return nil, err
}

// Receive calls handle for each message until r is closed or fails. It calls overflow if
// the pipe may have been full.
func (r *Reader) Receive(handle func(Message), overflow func()) {
	buf := make([]byte, minPipeSize)
	for {
		n, err := r.file.Read(buf)
		if err != nil {
			return
		}
		for b := buf[:n]; len(b) >= messageSize; b = b[messageSize:] {
			handle(Message(binary.BigEndian.Uint64(b)))
		}
		if n == len(buf) {
			overflow()
		}
	}
}

// Close ends Receive. It may be called more than once, and does not remove the pipe.
func (r *Reader) Close() { _ = r.file.Close() }

// Send writes m to a client's pipe without blocking. It fails if the pipe is full or has no
// reader.
func Send(d statedir.Dir, id string, m Message) error {
	return writeFIFO(pipePath(d, id), binary.BigEndian.AppendUint64(nil, uint64(m)))
}

// Remove removes a client's pipe, if it has one.
func Remove(d statedir.Dir, id string) { _ = os.Remove(pipePath(d, id)) }

// Clients lists the clients that have a pipe.
func Clients(d statedir.Dir) []string { return d.ClientIDs(filePrefix) }
