package redisstore

import (
	"context"
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestLeaveOldWire: who leaves while the server is to greet a connection is let go, even
// if that was dialled for somebody who left before, and has waited in go-redis' pool.
func TestLeaveOldWire(t *testing.T) {
	t.Parallel()
	here, there := net.Pipe()
	defer there.Close()
	ws := &wires{open: make(map[*wire]struct{})}
	conn, err := ws.DialHook(func(context.Context, string, string) (net.Conn, error) { return here, nil })(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	end, _ := ctx.Deadline()
	s := &Store{wires: ws}
	defer s.carrying(ctx, call{script: script{grants: true}, args: []any{"owner"}})()
	_ = conn.SetWriteDeadline(end)
	go func() {
		_, _ = there.Read(make([]byte, 100))
		ws.cut([]byte("owner"))
	}()
	if _, err := conn.Write([]byte("*2\r\n$5\r\nhello\r\n$1\r\n2\r\n")); err != nil && !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Fatal(err)
	}
	_ = conn.SetReadDeadline(time.Now().Add(time.Hour))
	read := make(chan error, 1)
	go func() {
		_, err := conn.Read(make([]byte, 1))
		read <- err
	}()
	if err := testutil.Receive(t, "the end of Read", read); !errors.Is(err, os.ErrDeadlineExceeded) {
		t.Errorf("Read: %v, want %v", err, os.ErrDeadlineExceeded)
	}
}

// TestLeaveCarried: who leaves while somebody else carries the request cuts no connection,
// though one may be greeted within the same deadline.
func TestLeaveCarried(t *testing.T) {
	t.Parallel()
	here, there := net.Pipe()
	defer there.Close()
	ws := &wires{open: make(map[*wire]struct{})}
	conn, err := ws.DialHook(func(context.Context, string, string) (net.Conn, error) { return here, nil })(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	end, _ := ctx.Deadline()
	_ = conn.SetWriteDeadline(end)
	s := &Store{wires: ws, nodes: &nodes{cluster: struct{ clusterClient }{}}, rdb: redis.NewClusterClient(&redis.ClusterOptions{})}
	defer s.rdb.Close()
	send := func(ctx context.Context, f func(context.Context) (any, error)) (any, error) { return f(ctx) }
	_, _ = s.runOne(ctx, send, call{script: script{grants: true}, args: []any{"owner"}}, func(context.Context, call) outcome {
		return outcome{err: looked(func() { ws.cut([]byte("owner")) })}
	})
	go func() { _, _ = there.Write([]byte("+")) }()
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		t.Errorf("the connection of who carries it: %v", err)
	}
}

// looked is an error that calls a function when somebody looks what it is.
type looked func()

func (looked) Error() string { return "" }
func (f looked) As(any) bool { f(); return false }
