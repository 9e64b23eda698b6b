package integration

import (
	"bytes"
	"errors"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// renamePolicy returns the address of a relay to the server that changes the name of its policy.
// The names must have the same length.
func (e *testEnv) renamePolicy(from, to string) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	e.noError(nil, err)
	e.Cleanup(func() { _ = listener.Close() })
	relay := func(client net.Conn) {
		defer client.Close()
		server, err := net.Dial("tcp", e.Addr())
		if err != nil {
			return
		}
		go func() {
			_, _ = io.Copy(server, client)
			_ = server.Close()
		}()
		for buf := make([]byte, 1<<20); err == nil; {
			var n int
			n, err = server.Read(buf)
			_, _ = client.Write(bytes.ReplaceAll(buf[:n], []byte(from), []byte(to))) // a failure also ends the copy
		}
	}
	go func() {
		for client, err := listener.Accept(); err == nil; client, err = listener.Accept() {
			go relay(client)
		}
	}()
	return listener.Addr().String()
}

// Upstash's optimistic-volatile takes keys without a TTL once the others are gone.
func TestServerWithAnUnknownPolicyIsRefused(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, evicting("allkeys-random")), redisstore.HashLayout)
	addr := e.renamePolicy("allkeys-random", "optimistic-vol")
	err := e.openAt(addr).Mutex("k", nil).TryDo(t.Context(), noop)
	if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "optimistic-vol") {
		t.Errorf("TryDo: %v, want ErrRefused that names the policy", err)
	}
	e.noError(nil, e.openAt(addr, "eviction=accept").Mutex("k", nil).TryDo(t.Context(), noop))
}
