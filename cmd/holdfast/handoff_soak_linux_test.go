//go:build soak

package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/lockjson"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Show and unlock work on a lock whose holder changes every few milliseconds.
func TestCommandsDuringHandoff(t *testing.T) {
	for _, s := range stores.With(stores.Handoff) {
		for _, clients := range []int{1, 3} {
			t.Run(fmt.Sprint(s.Name, "/", clients), func(t *testing.T) {
				e, url := newTestEnv(t), s.URL(t)
				passAround(t, url, clients, func(context.Context, *holdfast.Lease) { time.Sleep(time.Millisecond) })
				for range 20 {
					if h := e.show(url); h.Holder.PID != os.Getpid() {
						t.Errorf("show printed %+v, want pid %d", h, os.Getpid())
					}
					e.command("holdfast", "unlock", "--store", url, "--yes", "job").start().wantExit(0)
				}
			})
		}
	}
}

// A goroutine that got the lock from another one and then hangs can be found and revoked.
func TestUnlockAfterLocalHandoff(t *testing.T) {
	for _, s := range stores.With(stores.Handoff) {
		t.Run(s.Name, func(t *testing.T) {
			e, url := newTestEnv(t), s.URL(t)
			var previous atomic.Value
			hung := make(chan *holdfast.Lease, 1)
			passAround(t, url, 2, func(ctx context.Context, l *holdfast.Lease) {
				if previous.Swap(l.Fingerprint()) == l.Fingerprint() && ctx.Err() == nil {
					hung <- l
					<-ctx.Done()
				}
			})
			for range 3 {
				lease := testutil.Receive(t, "a local hand-off", hung)
				h := e.show(url)
				if h.Fingerprint != lease.Fingerprint() || h.Token < lease.Token() {
					t.Fatalf("show printed %+v for the lease %s with token %d", h, lease.Fingerprint(), lease.Token())
				}
				e.command("holdfast", "unlock", "--store", url, "--owner", h.Fingerprint, "--token", fmt.Sprint(h.Token), "job").start().wantExit(0)
				testutil.Receive(t, "the end of the lease", lease.Context().Done())
				if err := context.Cause(lease.Context()); !errors.Is(err, holdfast.ErrRevoked) {
					t.Errorf("the lease ended with %v, want ErrRevoked", err)
				}
			}
		})
	}
}

func (e *testEnv) show(url string) (hold lockjson.Hold) {
	e.t.Helper()
	r := e.command("holdfast", "show", "--store", url, "--json", "job").start()
	r.wantExit(0)
	if err := json.Unmarshal([]byte(r.out.String()), &hold); err != nil {
		e.t.Fatal(err)
	}
	return hold
}

// passAround has several goroutines of each client take the lock "job" until the test
// ends. It checks that they exclude each other.
func passAround(t *testing.T, url string, clients int, hold func(context.Context, *holdfast.Lease)) {
	var holders, grants atomic.Int32
	work := func(ctx context.Context, l *holdfast.Lease) error {
		defer holders.Add(-1)
		if holders.Add(1) > 1 {
			t.Error("two goroutines hold the lock")
		}
		grants.Add(1)
		hold(ctx, l)
		return nil
	}
	for range clients {
		client := openClient(t, url)
		var wg sync.WaitGroup
		t.Cleanup(wg.Wait)
		for range 8 {
			wg.Go(func() {
				for t.Context().Err() == nil {
					err := client.Do(t.Context(), "job", work)
					if err != nil && t.Context().Err() == nil && !errors.Is(err, holdfast.ErrRevoked) {
						t.Error(err)
						return
					}
				}
			})
		}
	}
	testutil.Eventually(t, "the lock is in use", func() bool { return grants.Load() > 0 })
}
