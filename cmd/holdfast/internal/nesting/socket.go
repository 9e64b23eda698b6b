package nesting

import (
	"context"
	"crypto/sha256"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"sync"
	"time"
)

// A nested run asks the outer run to keep a lock until the nested run's process exits. They
// meet at a Unix socket whose name is derived from the hold's fingerprint. An inherited
// descriptor would not do, because many programs close unknown descriptors.

// exchangeTimeout limits an exchange, because the other process may be stopped.
const exchangeTimeout = 5 * time.Second

// address hides the fingerprint, because other users can list the sockets.
func address(fingerprint string) string {
	name := fmt.Sprintf("holdfast-%.12x", sha256.Sum256([]byte(fingerprint)))
	if runtime.GOOS == "linux" {
		return "@" + name // An abstract socket needs no writable directory.
	}
	return "/tmp/" + name // TMPDIR may differ between the runs.
}

// askOuter reports whether the run that has the hold will keep it until this process exits.
// If that run is about to release the lock, askOuter waits for it and returns false.
func askOuter(ctx context.Context, fingerprint string) bool {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	conn, err := new(net.Dialer).DialContext(ctx, "unix", address(fingerprint))
	if err != nil {
		return false
	}
	context.AfterFunc(ctx, func() { conn.Close() })
	fmt.Fprintln(conn, fingerprint, os.Getpid())
	var granted bool
	_, err = fmt.Fscanln(conn, &granted)
	return err == nil && granted
}

// Request is a call of askOuter. The receiver must send one reply, which does not block.
type Request struct {
	PID   int
	Reply chan<- bool
}

// Listen delivers the requests for some holds until stop is called, which must be after the
// release. If a hold's socket cannot be created, it has no requests and askOuter returns false.
func Listen(fingerprints ...string) (_ <-chan Request, stop func()) {
	if runtime.GOOS == "windows" {
		return nil, func() {}
	}
	requests := make(chan Request)
	ctx, cancel := context.WithCancel(context.Background())
	var listeners []net.Listener
	var wg sync.WaitGroup
	for _, fingerprint := range fingerprints {
		l, err := net.Listen("unix", address(fingerprint))
		if err != nil {
			continue
		}
		listeners = append(listeners, l)
		wg.Go(func() {
			defer l.Close()
			for {
				conn, err := l.Accept()
				if err != nil {
					return
				}
				serve(ctx, conn, fingerprint, requests)
			}
		})
	}
	return requests, func() {
		for _, l := range listeners {
			l.Close()
		}
		cancel()
		wg.Wait()
	}
}

func serve(ctx context.Context, conn net.Conn, fingerprint string, requests chan<- Request) {
	ctx, cancel := context.WithTimeout(ctx, exchangeTimeout)
	defer cancel()
	context.AfterFunc(ctx, func() { conn.Close() })
	var given string
	var pid int
	if _, err := fmt.Fscanln(io.LimitReader(conn, 256), &given, &pid); err != nil || given != fingerprint {
		return
	}
	reply := make(chan bool, 1)
	select {
	case requests <- Request{pid, reply}:
		fmt.Fprintln(conn, <-reply)
	case <-ctx.Done():
	}
}
