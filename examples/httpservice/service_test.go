//go:build unix

package main

import (
	"context"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The example must make none of the mistakes that a client warns of.
func TestMain(m *testing.M) { os.Exit(testutil.RunWithoutWarnings(m)) }

func dataClient(t *testing.T, addr string) *redis.Client {
	rdb := redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: testutil.Timeout})
	t.Cleanup(func() { rdb.Close() })
	return rdb
}

func TestServiceSellsItsStockAndStops(t *testing.T) {
	server := redistest.Start(t, redistest.Spec{})
	server.Do("SET", "stock:hat", 1)
	rdb := dataClient(t, server.Addr())
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	servertest.Check(t, err)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	done := make(chan error, 1)
	go func() {
		defer listener.Close()
		done <- serve(ctx, listener, "redis://"+server.Addr(), rdb)
	}()

	for _, c := range []struct {
		item string
		want int
	}{{"hat", http.StatusOK}, {"hat", http.StatusConflict}, {"unknown", http.StatusConflict}} {
		reply, err := http.Post("http://"+listener.Addr().String()+"/sell/"+c.item, "", nil)
		servertest.Check(t, err)
		reply.Body.Close()
		if reply.StatusCode != c.want {
			t.Errorf("%s: status %d, want %d", c.item, reply.StatusCode, c.want)
		}
	}
	if keys := rdb.Keys(ctx, "*unknown*").Val(); len(keys) > 0 {
		t.Errorf("the request for an unknown item has left the keys %q", keys)
	}
	stop()
	servertest.Check(t, testutil.Receive(t, "the end of serve", done))
}

func TestServiceRejectsAPausedHolder(t *testing.T) {
	server := redistest.Start(t, redistest.Spec{})
	server.Do("SET", "stock:hat", 1)
	replica := func() (*holdfast.Client, *redis.Client) {
		locks, err := holdfast.Open(t.Context(), server.UnpausedURL(), nil)
		servertest.Check(t, err)
		t.Cleanup(func() { locks.Close(context.Background()) })
		return locks, dataClient(t, server.Addr())
	}
	locksA, dataA := replica()
	locksB, dataB := replica()
	dataA.AddHook(beforeWrite(sync.OnceFunc(func() {
		server.Do("PEXPIRE", "lock:item:hat", 0)
		if _, sold, err := sell(t.Context(), locksB, dataB, "hat"); !sold || err != nil {
			t.Errorf("the next holder got %v, %v, want a sale", sold, err)
		}
	})))

	_, sold, err := sell(t.Context(), locksA, dataA, "hat")

	if sold || !errors.Is(err, fence.ErrStale) || !errors.Is(err, holdfast.ErrLost) {
		t.Errorf("the paused holder got %v, %v, want no sale, ErrStale and ErrLost", sold, err)
	}
}

func TestServiceTellsASaleThatNeverStartedFromAnUnconfirmedOne(t *testing.T) {
	server, data := redistest.Start(t, redistest.Spec{}), redistest.Start(t, redistest.Spec{})
	data.Do("SET", "stock:hat", "not a number")
	locks, err := holdfast.Open(t.Context(), server.UnpausedURL(), nil)
	servertest.Check(t, err)
	defer locks.Close(context.Background())
	handler := sellHandler(locks, dataClient(t, data.Addr()))
	status := func(ctx context.Context) int {
		request, reply := httptest.NewRequestWithContext(ctx, "POST", "/sell/hat", nil), httptest.NewRecorder()
		request.SetPathValue("item", "hat")
		handler(reply, request)
		return reply.Code
	}
	if got := status(t.Context()); got != http.StatusInternalServerError {
		t.Errorf("a sale that failed under the lock got the status %d", got)
	}

	server.Do("CLIENT", "PAUSE", 300)
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Millisecond)
	defer cancel()
	if got := status(ctx); got != http.StatusServiceUnavailable {
		t.Errorf("a call whose deadline passed while the store stalled got the status %d", got)
	}
}

// beforeWrite is a hook of go-redis that runs when a fenced SET can no longer be canceled.
type beforeWrite func()

func (f beforeWrite) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		if slices.Contains(cmd.Args(), any("SET")) {
			f()
		}
		return next(context.WithoutCancel(ctx), cmd)
	}
}

func (beforeWrite) DialHook(next redis.DialHook) redis.DialHook { return next }

func (beforeWrite) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}
