package delay

import (
	"bytes"
	"crypto/rand"
	"io"
	"net"
	"testing"
	"time"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// connect returns both ends of a connection through a proxy.
func connect(t *testing.T, d time.Duration) (client, server net.Conn) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	check(t, err)
	defer listener.Close()
	addr, stop, err := Proxy(listener.Addr().String(), d)
	check(t, err)
	t.Cleanup(func() { check(t, stop()) })
	client, err = net.Dial("tcp", addr)
	check(t, err)
	server, err = listener.Accept()
	check(t, err)
	for _, c := range []net.Conn{client, server} {
		check(t, c.SetDeadline(time.Now().Add(20*time.Second)))
		t.Cleanup(func() { c.Close() })
	}
	return client, server
}

func TestProxyDelaysEachWriteInBothDirections(t *testing.T) {
	const d, writes = 10 * time.Millisecond, 10
	client, server := connect(t, d)
	for from, to := range map[net.Conn]net.Conn{client: server, server: client} {
		sent := make(chan time.Time, writes)
		go func() {
			for range writes {
				sent <- time.Now()
				from.Write([]byte{0})
				time.Sleep(d / 4)
			}
		}()
		for range writes {
			_, err := to.Read([]byte{0})
			check(t, err)
			if took := time.Since(<-sent); took < d {
				t.Errorf("a byte arrived after %v, want at least %v", took, d)
			}
		}
	}
}

func TestProxyKeepsReadingWhileDataIsInFlight(t *testing.T) {
	client, _ := connect(t, time.Hour)
	_, err := client.Write(make([]byte, 64<<20)) // more than the sockets can buffer
	check(t, err)
}

func TestProxyDeliversAllDataBeforeTheEnd(t *testing.T) {
	client, server := connect(t, time.Millisecond)
	want := make([]byte, 16<<20)
	rand.Read(want)
	go func() {
		client.Write(want)
		client.Close()
	}()
	got, err := io.ReadAll(server)
	if err != nil || !bytes.Equal(got, want) {
		t.Errorf("got %d bytes and %v, want the %d that were sent", len(got), err, len(want))
	}
}

func TestSleepIsNeverShort(t *testing.T) {
	s, err := NewSleeper()
	check(t, err)
	defer s.Close()
	for _, d := range []time.Duration{0, 5 * time.Millisecond, 100 * time.Microsecond} {
		began := time.Now()
		check(t, s.Sleep(d))
		if took := time.Since(began); took < d {
			t.Errorf("slept for %v, want at least %v", took, d)
		}
	}
}
