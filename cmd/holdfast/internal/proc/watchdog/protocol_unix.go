//go:build unix

package watchdog

import (
	"bytes"
	"io"
	"slices"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/proc/tree"
)

// processName is the watchdog's argv[0]. Its arguments are the descriptors of the
// pipes from and to the caller. The protocol must stay compatible, because on systems
// other than Linux a waiting run may start an upgraded executable.
const processName = tree.WatchdogName

// A Message passes between the watchdog and its caller.
type Message struct {
	Kind  Kind
	Value int64
}

// A Kind says what a message means, and what its value is.
type Kind int64

const (
	// To the watchdog:
	MsgDeadline Kind = iota // a reading of monotonic
	MsgDismiss

	// From the watchdog:
	MsgStarted  // the process ID
	MsgFailed   // an errno
	MsgStatus   // a wait status
	MsgExpired  // the watchdog starts to kill the command; the exit status follows
	MsgSignaled // the signal that the watchdog forwards

	// Only for a server, except the last:
	MsgLeave       // to the watchdog
	MsgTerm        // the watchdog has received SIGTERM; 1 if it has no witness
	MsgWitnessTerm // SIGTERM has ended the witness
	MsgChildless   // no descendant is left; if the command leaves none, this precedes its exit status
)

// send ignores errors, because each side detects the other's exit when it reads.
func send(w io.Writer, k Kind, value int64) { w.Write(appendNumbers(nil, int64(k), value)) }

func receive(r io.Reader) (m Message, err error) {
	err = readNumbers(r, (*int64)(&m.Kind), &m.Value)
	return m, err
}

// sendCommand writes the first message: three bytes of options, the deadline, the number of
// arguments and the size of a text. That text has the path, the arguments and the
// environment, separated by NUL bytes.
func sendCommand(w io.Writer, c Command) {
	text := []byte(c.Path)
	for _, word := range slices.Concat(c.Args, c.Env) {
		text = append(append(text, 0), word...)
	}
	var options [3]byte
	for i, set := range c.Options.list() {
		if *set {
			options[i%3] |= 1 << (i / 3)
		}
	}
	header := appendNumbers(options[:], toMonotonic(c.Deadline), int64(len(c.Args)), int64(len(text)))
	w.Write(append(header, text...))
}

func receiveCommand(r io.Reader) (Command, error) {
	var options [3]byte
	if _, err := io.ReadFull(r, options[:]); err != nil {
		return Command{}, err
	}
	var deadline, args, size int64
	if err := readNumbers(r, &deadline, &args, &size); err != nil {
		return Command{}, err
	}
	text := make([]byte, size)
	if _, err := io.ReadFull(r, text); err != nil {
		return Command{}, err
	}
	var words []string
	for word := range bytes.SplitSeq(text, []byte{0}) {
		words = append(words, string(word))
	}
	c := Command{Path: words[0], Args: words[1 : 1+args], Env: words[1+args:], Deadline: fromMonotonic(deadline)}
	for i, set := range c.Options.list() {
		*set = options[i%3]&(1<<(i/3)) != 0
	}
	return c, nil
}

// list returns the options in the order of their bits.
func (o *Options) list() []*bool {
	return []*bool{&o.OwnGroup, &o.Foreground, &o.SignalGroup, &o.Server, &o.KeepFiles}
}

// appendNumbers encodes each number in eight bytes, the lowest first.
func appendNumbers(b []byte, numbers ...int64) []byte {
	for _, n := range numbers {
		for i := range 8 {
			b = append(b, byte(n>>(8*i)))
		}
	}
	return b
}

// readNumbers decodes into variables that are zero.
func readNumbers(r io.Reader, numbers ...*int64) error {
	b := make([]byte, 8*len(numbers))
	if _, err := io.ReadFull(r, b); err != nil {
		return err
	}
	for i, digit := range b {
		*numbers[i/8] |= int64(digit) << (8 * (i % 8))
	}
	return nil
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

// standardStreams leaves all other inherited descriptors at their numbers.
func standardStreams() []uintptr {
	return []uintptr{uintptr(syscall.Stdin), uintptr(syscall.Stdout), uintptr(syscall.Stderr)}
}
