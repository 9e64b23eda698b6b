package integration

import (
	"context"
	"errors"
	"strings"
	"sync"
	"testing"

	"go.uber.org/goleak"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/testhook"
)

// commandArgs splits a command into arguments for Do and replaces the word KEY with key.
func commandArgs(command string, key ...any) (args []any) {
	for word := range strings.FieldsSeq(command) {
		if word == "KEY" {
			args = append(args, key...)
		} else {
			args = append(args, word)
		}
	}
	return args
}

// openURL opens a client that is closed when the test ends.
func openURL(t *testing.T, url string) *holdfast.Client {
	t.Helper()
	c := mustOpen(t, url, nil)
	t.Cleanup(func() { _ = c.Close(canceledContext()) })
	return c
}

// openStore is like openURL, but also returns the client's store.
func openStore(t *testing.T, url string, o holdfast.Options) (*holdfast.Client, *redisstore.Store) {
	t.Helper()
	c, store, err := testhook.OpenStore(t.Context(), withoutPause(url), o)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close(canceledContext()) })
	return c, store
}

func canceledContext() context.Context {
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	return ctx
}

// async runs f in a goroutine and returns a channel for its result.
func async(f func() error) <-chan error {
	done := make(chan error, 1)
	go func() { done <- f() }()
	return done
}

// parallelOrLeakCheck runs the test in parallel in the gate. In the soak the test runs
// alone, and every goroutine that it starts must end with it.
func parallelOrLeakCheck(t *testing.T) {
	if !testutil.Soak {
		t.Parallel()
		return
	}
	current := goleak.IgnoreCurrent()
	t.Cleanup(func() { goleak.VerifyNone(t, current, goleak.IgnoreAnyFunction(redistest.ProcessGoroutine)) })
}

func noop(context.Context, *holdfast.Lease) error { return nil }

// concurrently runs all tests at once, regardless of -parallel. It is for tests that
// mostly sleep.
func concurrently(t *testing.T, tests map[string]func(*testing.T)) {
	var wg sync.WaitGroup
	for name, test := range tests {
		wg.Go(func() { t.Run(name, test) })
	}
	wg.Wait()
}

// unlockWithRetry retries Unlock until the server replies. It accepts ErrUnknown,
// because another client may have acquired the lock after a lost reply.
func unlockWithRetry(l *holdfast.Lease) error {
	err := l.Unlock()
	for errors.Is(err, holdfast.ErrUnavailable) {
		err = l.Unlock()
	}
	if errors.Is(err, holdfast.ErrUnknown) {
		return nil
	}
	return err
}

// waitContext returns a context that ends after waitTimeout.
func waitContext(tb testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(tb.Context(), waitTimeout)
	tb.Cleanup(cancel)
	return ctx
}
