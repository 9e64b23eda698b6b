package nesting

import (
	"bufio"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"runtime"
	"sync"
	"syscall"
	"time"
)

// A nested run asks the outer run to keep a lock until the nested run's process exits, and then
// asks for its turn. They meet at a Unix socket whose name is derived from the hold's fingerprint.
// An inherited descriptor would not do, because many programs close unknown descriptors.
//
// A connection has one request and one reply, each a line:
//
//	FINGERPRINT PID                           LENT
//	FINGERPRINT PID TURN SHARED STDIN STDOUT  GRANTED PID LEFTOVER
//
// A run of v0.10.0 sends no STDIN and STDOUT, and ignores them.

// exchangeTimeout limits an exchange, because the other process may be stopped.
const exchangeTimeout = 5 * time.Second

// address hides the fingerprint, because other users can list the sockets.
func address(fingerprint string) string {
	name := fmt.Sprintf("holdfast-%.12x", sha256.Sum256([]byte(fingerprint)))
	switch runtime.GOOS {
	case "linux":
		return "@" + name // An abstract socket needs no writable directory.
	case "windows":
		return filepath.Join(os.TempDir(), name)
	}
	return "/tmp/" + name // TMPDIR may differ between the runs.
}

// errNoLender means that the outer run has ended, is out of reach, or does not know the request.
var errNoLender = errors.New("the outer run does not reply")

// exchange sends a request and scans the reply. Unless it fails, the caller must close the connection.
// After an error other than errNoLender, the request is worth repeating.
func exchange(ctx context.Context, fingerprint string, request []any, reply ...any) (net.Conn, error) {
	deadline := time.Now().Add(exchangeTimeout)
	conn, err := (&net.Dialer{Deadline: deadline}).DialContext(ctx, "unix", address(fingerprint))
	if err == nil {
		conn.SetDeadline(deadline)
		defer context.AfterFunc(ctx, func() { conn.SetDeadline(time.Now()) })()
		fmt.Fprintln(conn, append([]any{fingerprint, os.Getpid()}, request...)...)
		if _, err = fmt.Fscanln(conn, reply...); err == nil {
			return conn, nil
		}
		conn.Close()
	}
	// The outer run also hangs up after its timeout, which starts later than this one.
	late := ctx.Err() != nil || !time.Now().Before(deadline)
	if late || errors.Is(err, syscall.EAGAIN) { // EAGAIN is a full backlog.
		return nil, err
	}
	return nil, errNoLender
}

// askOuter reports whether the run that has the hold will keep it until this process exits.
// If that run is about to release the lock, askOuter waits for it and returns false.
func askOuter(ctx context.Context, fingerprint string) (lent bool) {
	conn, err := exchange(ctx, fingerprint, nil, &lent)
	if err != nil {
		return false
	}
	conn.Close()
	return lent
}

// A Request comes from a nested run. The receiver must pass it to [Lender.Answer].
type Request struct {
	fingerprint string
	pid         int
	turn        string // see Lock.Turn; "" for a call of askOuter
	shared      bool
	pipes       pipes
	stalls      stalls
	hungUp      <-chan struct{} // closed when the nested run has closed the connection
	reply       chan<- []any    // does not block
}

// Listen delivers the requests for some holds until stop is called, which must be after the
// release. If a hold's socket cannot be created, it has no requests and askOuter returns false.
func Listen(fingerprints ...string) (_ <-chan Request, stop func()) {
	requests := make(chan Request)
	ctx, cancel := context.WithCancel(context.Background())
	var wg sync.WaitGroup
	for _, fingerprint := range fingerprints {
		l, err := net.Listen("unix", address(fingerprint))
		if err != nil {
			continue
		}
		context.AfterFunc(ctx, func() { l.Close() })
		wg.Go(func() {
			defer l.Close()
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				hungUp := make(chan struct{})
				serve(ctx, conn, Request{fingerprint: fingerprint, hungUp: hungUp}, requests)
				wg.Go(func() {
					defer close(hungUp)
					awaitHangUp(ctx, conn)
				})
			}
		})
	}
	return requests, func() {
		cancel()
		wg.Wait()
	}
}

// serve completes r from the connection, and writes the reply. It closes the connection if it has none.
func serve(ctx context.Context, conn net.Conn, r Request, requests chan<- Request) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	keepOpen := context.AfterFunc(ctx, func() { conn.Close() })
	if !r.read(conn) {
		return
	}
	reply := make(chan []any, 1)
	r.reply = reply
	select {
	case requests <- r:
		fmt.Fprintln(conn, <-reply...)
		keepOpen()
	case <-ctx.Done():
	}
}

// read reports whether the request is valid.
func (r *Request) read(conn net.Conn) bool {
	const maxSize = 64 << 10
	line, err := bufio.NewReader(io.LimitReader(conn, maxSize)).ReadString('\n')
	if err != nil {
		return false
	}
	var given string
	r.pipes = pipes{noPipe, noPipe}
	n, _ := fmt.Sscanln(line, &given, &r.pid, &r.turn, &r.shared, &r.pipes.in, &r.pipes.out, &r.stalls.writer, &r.stalls.reader)
	return given == r.fingerprint && (n == 2 || n >= 4)
}

func awaitHangUp(ctx context.Context, conn net.Conn) {
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	conn.Read(make([]byte, 1))
}
