package main

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/bench/internal/delay"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// canceledCalls stops a distant server until n calls have given up, and measures when it last has
// one of their locks.
func canceledCalls(n int) func(testing.TB) time.Duration {
	return func(tb testing.TB) time.Duration {
		server := redistest.Start(tb, redistest.Spec{})
		addr, stop, err := delay.Proxy(server.Addr(), 25*time.Millisecond)
		servertest.Check(tb, err)
		tb.Cleanup(func() { _ = stop() })
		c := open(tb, "redis://"+addr)
		callAll := func(limit time.Duration) {
			ctx, cancel := context.WithTimeout(context.Background(), limit)
			defer cancel()
			var calls sync.WaitGroup
			for i := range n {
				calls.Go(func() {
					l, _ := c.Mutex(fmt.Sprint("lock-", i), nil).Lock(ctx)
					_ = l.Unlock()
				})
			}
			calls.Wait()
		}
		callAll(time.Minute) // opens the connections
		server.Freeze()
		callAll(500 * time.Millisecond)
		server.Thaw()
		start := time.Now()
		lastHeld := start
		for time.Since(lastHeld) < 3*time.Second { // A request can still arrive until its timeout.
			held := server.Do("EVAL", "return #redis.call('KEYS', 'lock-*')", 0) != int64(0)
			time.Sleep(20 * time.Millisecond)
			if held {
				lastHeld = time.Now()
			}
		}
		if lastHeld.Equal(start) {
			tb.Fatal("no canceled call left a lock")
		}
		return lastHeld.Sub(start)
	}
}

// closeOnSilentServer measures Close while n calls wait for names of their own.
func closeOnSilentServer(n int) func(testing.TB) time.Duration {
	return func(tb testing.TB) time.Duration {
		ctx, server := context.Background(), redistest.Start(tb, redistest.Spec{})
		holder, waiter := open(tb, server.URL()), open(tb, server.URL())
		results := make(chan error, n)
		for i := range n {
			l, err := holder.Mutex(fmt.Sprint(i), nil).Lock(ctx)
			servertest.Check(tb, err)
			defer l.Unlock()
			go func() {
				_, err := waiter.Mutex(l.Name(), nil).Lock(ctx)
				results <- err
			}()
		}
		time.Sleep(time.Second)
		server.Freeze()
		defer server.Thaw()
		time.Sleep(4500 * time.Millisecond) // The calls have begun to send requests, for which Close waits too.
		start := time.Now()
		servertest.Check(tb, waiter.Close(ctx))
		took := time.Since(start)
		for range n {
			if err := <-results; !errors.Is(err, holdfast.ErrClosed) {
				tb.Fatalf("a waiting call returned %v", err)
			}
		}
		return took
	}
}
