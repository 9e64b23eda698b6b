package integration

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestFaultClose checks that Close returns within its context's deadline plus one
// request timeout, although the server does not reply and the user-supplied client has a
// one-hour read timeout.
func TestFaultClose(t *testing.T) {
	parallelOrLeakCheck(t)
	for name, match := range map[string]string{"all connections": "", "new connections": "hello"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := newFaultEnv(t, faultConfig{userClient: &redis.Options{ReadTimeout: time.Hour}, timeout: 3 * time.Second, registry: true})
			e.waitConnected()
			mine := e.acquire("mine", time.Hour)
			theirs := e.lock(e.other, "theirs", nil)
			if match == "" {
				e.link.HoldReplies()
			} else {
				e.link.HoldReplies(match)
			}
			wait := async(func() error { return acquireCalls["Lock"](t.Context(), e.client.Mutex("theirs", nil)) })
			e.link.WaitReply(t, "hello") // on the pub/sub connection or any other new one
			closed := async(func() error {
				ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
				defer cancel()
				return e.client.Close(ctx)
			})
			if err := testutil.Receive(e, "Close", closed); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Close: %v, want %v", err, context.DeadlineExceeded)
			}
			if err := testutil.Receive(e, "Lock", wait); !errors.Is(err, holdfast.ErrClosed) {
				t.Errorf("Lock: %v, want %v", err, holdfast.ErrClosed)
			}
			if err := mine.Unlock(); err == nil {
				t.Error("Unlock succeeded after Close")
			}
			e.link.Resume()
			e.unlock(theirs)
			e.must(e.rdb.Close())
			testutil.Eventually(e, "all connections are closed", func() bool { return e.link.Connections() == 0 })
		})
	}
}

// Nothing can interrupt a read on a user's client, and a patient renewal reads for long.
func TestCloseLeavesAbandonedRequestsToTheUsersClient(t *testing.T) {
	t.Parallel()
	e := newFaultEnv(t, faultConfig{userClient: &redis.Options{ContextTimeoutEnabled: true, ReadTimeout: time.Hour}})
	e.waitConnected()
	e.link.DropRequests(e.renewSHA)
	ctx, cancel := context.WithCancel(lockerr.Patient(t.Context()))
	renewal := async(func() (err error) {
		hold := driver.Hold{Name: "k", Kind: driver.Mutex, Owner: holdfastOwner, TTL: time.Hour}
		e.store.Renew(ctx, []driver.Hold{hold}, func(_ int, _ driver.Validity, failure error) { err = failure })
		return err
	})
	e.link.WaitRequest(t, e.renewSHA)
	cancel()
	if testutil.Receive(e, "Renew", renewal) == nil {
		t.Error("Renew succeeded without a reply")
	}
	e.closeClient()
}
