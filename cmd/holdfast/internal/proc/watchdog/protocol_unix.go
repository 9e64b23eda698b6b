//go:build unix

package watchdog

import (
	"encoding/binary"
	"io"
	"slices"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// processName is the watchdog's argv[0]. Its arguments are the descriptors of the
// pipes from and to the caller. The protocol must stay compatible, because on systems
// other than Linux a waiting run may start an upgraded executable.
const processName = "lock-watchdog"

type message struct {
	Kind  kind
	Value int64
}

type kind int64

const (
	// To the watchdog:
	msgDeadline kind = iota // a reading of monotonic
	msgDismiss

	// From the watchdog:
	msgStarted // the process ID
	msgFailed  // an errno
	msgStatus  // a wait status
	msgExpired
	msgSignaled
)

// send ignores errors, because each side detects the other's exit when it reads.
func send(w io.Writer, k kind, value int64) { binary.Write(w, binary.LittleEndian, message{k, value}) }

func receive(r io.Reader) (m message, err error) {
	err = binary.Read(r, binary.LittleEndian, &m)
	return m, err
}

// header starts the first message. The path, the arguments and the environment
// follow, separated by NUL bytes.
type header struct {
	Options
	Deadline   int64
	Args, Size int64
}

func sendCommand(w io.Writer, c Command) {
	text := strings.Join(slices.Concat([]string{c.Path}, c.Args, c.Env), "\x00")
	binary.Write(w, binary.LittleEndian, header{c.Options, toMonotonic(c.Deadline), int64(len(c.Args)), int64(len(text))})
	io.WriteString(w, text)
}

func receiveCommand(r io.Reader) (Command, error) {
	var h header
	if err := binary.Read(r, binary.LittleEndian, &h); err != nil {
		return Command{}, err
	}
	text := make([]byte, h.Size)
	if _, err := io.ReadFull(r, text); err != nil {
		return Command{}, err
	}
	words := strings.Split(string(text), "\x00")
	return Command{
		Path: words[0], Args: words[1 : 1+h.Args], Env: words[1+h.Args:],
		Options: h.Options, Deadline: fromMonotonic(h.Deadline),
	}, nil
}

// toMonotonic converts t to a clock that both processes share. Unlike a duration, the
// result stays correct if the sender is stopped before it writes.
func toMonotonic(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return monotonic() + int64(time.Until(t))
}

func fromMonotonic(n int64) time.Time {
	if n == 0 {
		return time.Time{}
	}
	return time.Now().Add(time.Duration(n - monotonic()))
}

func monotonic() int64 {
	var ts unix.Timespec
	unix.ClockGettime(unix.CLOCK_MONOTONIC, &ts)
	return ts.Nano()
}

// standardStreams leaves all other inherited descriptors at their numbers.
func standardStreams() []uintptr {
	return []uintptr{uintptr(syscall.Stdin), uintptr(syscall.Stdout), uintptr(syscall.Stderr)}
}
