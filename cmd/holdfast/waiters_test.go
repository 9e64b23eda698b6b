//go:build linux

package main

import (
	"errors"
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// eachStoreWithWaiters runs a parallel subtest on each store that knows its waiters, and on more.
func eachStoreWithWaiters(t *testing.T, test func(t *testing.T, url string), more ...stores.Store) {
	urls := map[string]func(testing.TB) string{
		// Without a subscription, a plain waiter takes no ticket.
		"redis-polling": func(tb testing.TB) string {
			stores.SkipUnlessSelected(tb, "redis")
			return redistest.Start(tb, redistest.Spec{ACL: []string{"default on nopass ~* &* +@all -subscribe"}}).UnpausedURL()
		},
		"redis-string": stores.Named("redis").Variant("", "layout=string").URL,
	}
	for _, s := range append(stores.Without(stores.Quorum), more...) {
		urls[s.Name] = s.URL
	}
	for name, url := range urls {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, url(t))
		})
	}
}

// A contest is a lock that commands hold and wait for.
type contest struct {
	*testEnv
	name, url string
	client    *holdfast.Client
}

func newContest(t *testing.T, url, name string) contest {
	return contest{newTestEnv(t), name, url, openClient(t, url)}
}

func (c contest) start(args ...string) *process {
	return c.command("holdfast", slices.Concat(args, []string{"--store", c.url, "--label", "rival", c.name, "--", "sleep", "600"})...).start()
}

// await waits until all views of the lock show exactly that holder and those waiters.
func (c contest) await(holder *process, waiters ...*process) (h holdfast.Holder, ws []holdfast.Waiter) {
	c.t.Helper()
	ctx, state := c.t.Context(), ""
	if !testutil.Poll(func() bool {
		all, listErr := c.client.Holders(ctx)
		var holderErr, waitersErr error
		h, holderErr = c.client.Holder(ctx, c.name)
		ws, waitersErr = c.client.Waiters(ctx, c.name)
		err := errors.Join(listErr, holderErr, waitersErr)
		state = fmt.Sprintf("holder %+v\nlist %+v\nwaiters %+v\nerror %v", h, all, ws, err)
		listed := func(x holdfast.Holder) bool { return x.Name == c.name && x.Waiters == len(waiters) }
		missing := func(p *process) bool {
			return !slices.ContainsFunc(ws, func(w holdfast.Waiter) bool {
				return w.PID == p.Process.Pid && w.Host == h.Host && w.Program == h.Program && w.Label == "rival" && !w.Since.IsZero()
			})
		}
		return err == nil && h.PID == holder.Process.Pid && h.Waiters == len(waiters) && len(ws) == len(waiters) &&
			slices.ContainsFunc(all, listed) && !slices.ContainsFunc(waiters, missing)
	}) {
		c.t.Fatalf("want %d waiters, got\n%s", len(waiters), state)
	}
	return h, ws
}

func TestWaitingRunsAreCountedAndListed(t *testing.T) {
	t.Parallel()
	eachStoreWithWaiters(t, func(t *testing.T, url string) {
		c := newContest(t, url, "job")
		holder := c.start("run")
		c.await(holder)
		runs := []*process{c.start("run"), c.start("run"), c.start("run")}
		c.await(holder, runs...)
		runs[0].signal(syscall.SIGTERM)
		runs[1].signal(syscall.SIGTERM)
		_, ws := c.await(holder, runs[2])
		holder.signal(syscall.SIGTERM)
		if h, _ := c.await(runs[2]); h.Owner != ws[0].Owner || time.Since(ws[0].Since).Abs() > time.Hour {
			t.Errorf("the waiter %+v became the holder %+v", ws[0], h)
		}
	})
}

func TestWaitersOfAQuorumAreUnknown(t *testing.T) {
	t.Parallel()
	q := newWaitQueue(t, stores.Named("redlock").URL(t))
	for range 3 {
		q.add("true", "--json")
		q.runs[len(q.runs)-1].awaitStderr("waiting")
	}
	h, err := q.client.Holder(t.Context(), "job")
	servertest.Check(t, err)
	if _, err := q.client.Waiters(t.Context(), "job"); h.Waiters != -1 || !errors.Is(err, holdfast.ErrRefused) {
		t.Errorf("the count is %d, and Waiters returned %v; want -1 and a refusal", h.Waiters, err)
	}
}
