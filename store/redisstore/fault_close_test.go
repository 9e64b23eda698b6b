package redisstore_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestFaultClose: Close takes no longer than its context allows and one request
// may take, though the server is silent and the user's client waits for hours.
func TestFaultClose(t *testing.T) {
	parallelOrLeakCheck(t)
	for silent, words := range map[string]string{"everywhere": "", "to new connections": "hello"} {
		t.Run(silent, func(t *testing.T) {
			t.Parallel()
			x := newRig(t, setup{brought: &redis.Options{ReadTimeout: time.Hour}, timeout: 3 * time.Second, presence: true})
			mine := x.take("mine", time.Hour)
			theirs := x.lock(x.other, "theirs", nil)
			if words == "" {
				x.link.HoldReplies()
			} else {
				x.link.HoldReplies(words)
			}
			wait := begin(func() error { return asks["Lock"](t.Context(), x.c.Mutex("theirs", nil)) })
			x.link.WaitReply(t, "hello") // to the subscriber, or whoever else connects
			closed := begin(func() error {
				ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
				defer cancel()
				return x.c.Close(ctx)
			})
			if err := testutil.Receive(x, "Close", closed); !errors.Is(err, context.DeadlineExceeded) {
				t.Errorf("Close: %v, want %v", err, context.DeadlineExceeded)
			}
			if err := testutil.Receive(x, "Lock", wait); !errors.Is(err, holdfast.ErrClosed) {
				t.Errorf("Lock: %v, want %v", err, holdfast.ErrClosed)
			}
			if err := mine.Unlock(); err == nil {
				t.Error("Unlock succeeded after Close")
			}
			x.link.Let()
			x.unlock(theirs)
			x.must(x.rdb.Close())
			testutil.Eventually(x, "without connections", func() bool { return x.link.Connections() == 0 })
		})
	}
}
