package transport

import (
	"context"
	"errors"
	"net"
	"os"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// A request that is blocked in HELLO can be interrupted, even if its connection was
// dialed for an earlier request and came from the pool.
func TestInterruptDuringConnectionSetup(t *testing.T) {
	t.Parallel()
	client, server := net.Pipe()
	defer server.Close()
	ct := &connTracker{open: make(map[*trackedConn]struct{})}
	conn, err := ct.DialHook(func(context.Context, string, string) (net.Conn, error) { return client, nil })(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	ctx = ct.track(ctx, &Call{Script: script.Script{Grants: true}})
	defer ct.untrack(ctx)
	deadline, _ := ctx.Deadline()
	_ = conn.SetWriteDeadline(deadline)
	go func() {
		_, _ = server.Read(make([]byte, 100))
		cancel()
		ct.interrupt()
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

// An interrupt does not affect a batch that has the same deadline as the canceled request.
func TestInterruptIgnoresOtherRequests(t *testing.T) {
	t.Parallel()
	client, server := net.Pipe()
	defer server.Close()
	ct := &connTracker{open: make(map[*trackedConn]struct{})}
	conn, err := ct.DialHook(func(context.Context, string, string) (net.Conn, error) { return client, nil })(t.Context(), "", "")
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	deadline, _ := ctx.Deadline()
	_ = conn.SetWriteDeadline(deadline)
	defer ct.untrack(ct.track(ctx, &Call{Script: script.Script{Grants: true}}))
	cancel()
	ct.interrupt()
	go func() { _, _ = server.Write([]byte("+")) }()
	if _, err := conn.Read(make([]byte, 1)); err != nil {
		t.Errorf("the batch's connection was interrupted: %v", err)
	}
}
