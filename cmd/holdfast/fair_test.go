//go:build linux

package main

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// eachFairStore runs a parallel subtest on each store that supports --fair.
func eachFairStore(t *testing.T, test func(t *testing.T, store, url string)) {
	stringLayout := stores.Named("redis").Variant("redis-string", "layout=string&peers=none")
	for _, s := range append(stores.Without(stores.Quorum), stringLayout) {
		t.Run(s.Name, func(t *testing.T) {
			t.Parallel()
			test(t, s.Name, s.URL(t))
		})
	}
}

// A waitQueue is the lock "job", held by the test, and the runs that wait for it.
type waitQueue struct {
	*testEnv
	url    string
	client *holdfast.Client
	lease  *holdfast.Lease
	runs   []*process
}

func newWaitQueue(t *testing.T, url string) *waitQueue {
	t.Helper()
	client := openClient(t, url)
	lease, err := client.Mutex("job", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { lease.Unlock() })
	return &waitQueue{testEnv: newTestEnv(t), url: url, client: client, lease: lease}
}

func openClient(t *testing.T, url string) *holdfast.Client {
	t.Helper()
	client, err := holdfast.Open(t.Context(), url, nil)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close(context.Background()) })
	return client
}

// add starts a run of a shell script.
func (q *waitQueue) add(script string, flags ...string) {
	q.t.Helper()
	q.runs = append(q.runs, q.holdfast(append(flags, "--store", q.url, "job", "--", "sh", "-c", script)...).start())
}

// addFair queues n fair runs in turn. Each appends its index to the file "order".
func (q *waitQueue) addFair(n int, flags ...string) {
	q.t.Helper()
	for range n {
		q.add(fmt.Sprintf("echo %d >>order", len(q.runs)), append(flags, "--fair")...)
		q.awaitWaiters()
	}
}

// awaitWaiters waits until the store counts all runs as waiters.
func (q *waitQueue) awaitWaiters() {
	q.t.Helper()
	var h holdfast.Holder
	var err error
	if !testutil.Poll(func() bool {
		q.checkWaiting()
		h, err = q.client.Holder(q.t.Context(), "job")
		return h.Waiters == len(q.runs)
	}) {
		q.t.Fatalf("%d waiters (%v), want %d; stderr of the last:\n%s", h.Waiters, err, len(q.runs), q.runs[len(q.runs)-1].err)
	}
}

func (q *waitQueue) checkWaiting() {
	q.t.Helper()
	for i, r := range q.runs {
		select {
		case <-r.done:
			q.t.Fatalf("run %d exited with code %d instead of waiting:\n%s", i, r.awaitExit(), r.err)
		default:
		}
	}
}

func (q *waitQueue) release() {
	q.t.Helper()
	if err := q.lease.Unlock(); err != nil {
		q.t.Fatal(err)
	}
}

// wantOrder checks that the runs from index first on succeed in their order of arrival.
func (q *waitQueue) wantOrder(first int) {
	q.t.Helper()
	var want []string
	for i := first; i < len(q.runs); i++ {
		q.runs[i].wantExit(0)
		want = append(want, strconv.Itoa(i))
	}
	if got := strings.Fields(q.read("order")); !slices.Equal(got, want) {
		q.t.Errorf("the jobs ran in the order %v, want %v", got, want)
	}
}

// Fair runs keep their order, also when the first one gives up.
func TestFairOrder(t *testing.T) {
	t.Parallel()
	eachFairStore(t, func(t *testing.T, _, url string) {
		q := newWaitQueue(t, url)
		q.addFair(testutil.Rounds(t, 5, 20), "--ttl", "1h")
		q.runs[0].signal(syscall.SIGTERM)
		q.runs[0].wantExit(exit.SignalBase + int(syscall.SIGTERM))
		q.release()
		q.wantOrder(1)
	})
}
