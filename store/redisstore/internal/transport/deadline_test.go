package transport

import (
	"errors"
	"net"
	"os"
	"testing"
	"testing/synctest"
	"time"
)

// A call ends at the deadline that was set last, whichever one the socket has.
func TestLazyDeadlines(t *testing.T) {
	for name, call := range map[string]func(net.Conn, []byte) (int, error){"Read": net.Conn.Read, "Write": net.Conn.Write} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			defer server.Close()
			conn := newLazyConn(client)
			for _, previous := range []time.Duration{-time.Second, time.Second, time.Hour} {
				start := time.Now()
				_ = conn.SetDeadline(start.Add(previous))
				conn.read.update()
				conn.write.update()
				_ = conn.SetDeadline(time.Time{})
				_ = conn.SetDeadline(start.Add(time.Minute))
				if _, err := call(conn, []byte("x")); !errors.Is(err, os.ErrDeadlineExceeded) || time.Since(start) != time.Minute {
					t.Errorf("%s after a deadline of %v: %v after %v, want a timeout after 1m", name, previous, err, time.Since(start))
				}
			}
		})
	}
}

func TestLazyConnContinuesPartialWrite(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		defer server.Close()
		conn := newLazyConn(client)
		_ = conn.SetDeadline(time.Now().Add(time.Second))
		_ = conn.SetDeadline(time.Time{})
		got := make([]byte, 2)
		go func() {
			_, _ = server.Read(got[:1])
			time.Sleep(time.Minute)
			_, _ = server.Read(got[1:])
		}()
		if n, err := conn.Write([]byte("ab")); n != 2 || err != nil || string(got) != "ab" {
			t.Errorf("Write = %d, %v; the server got %q", n, err, got)
		}
	})
}
