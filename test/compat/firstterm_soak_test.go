//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

// A client with a TTL of 5 s starts its lease on the reservation that v0.2.0 has granted, without
// a request. If it is cut off, that lease ends a margin before the next run can start.
func TestFirstTermFromRelease(t *testing.T) {
	const ttl = 5 * time.Second
	for kind, flags := range map[string]string{"mutex": "", "permit": "--limit=1"} {
		t.Run(kind, func(t *testing.T) {
			s := hashKind.start(t)
			old, link := cli{v020.command(t), s.url}, servertest.NewLink(t, s.servers[0].Addr())
			c := open(t, link.URL(s.url), holdfast.Options{})
			defer link.Heal()
			lock := c.Mutex("job", &holdfast.MutexOptions{TTL: ttl}).Lock
			if kind == "permit" {
				lock = func(ctx context.Context) (*holdfast.Lease, error) {
					return c.Semaphore("job", 1, &holdfast.SemaphoreOptions{TTL: ttl}).Acquire(ctx, 1)
				}
			}
			holder := old.hold(t, "job", flags)
			leases := make(chan *holdfast.Lease, 1)
			go func() {
				l, _ := lock(t.Context()) // a nil lease fails below
				leases <- l
			}()
			// The first refresh comes after a second, and a grant must follow one closely.
			time.Sleep(1100 * time.Millisecond)
			link.DropRequests()
			holder.release(t)
			l := testutil.Receive(t, "the lease", leases)
			must(t, l.Check())

			next := old.request(t, "job", flags)
			started, err := time.Parse(time.RFC3339, next.event(t, "acquired")["time"].(string))
			must(t, err)
			if gap := started.Sub(l.Deadline()); !errors.Is(l.Check(), holdfast.ErrLost) || gap < l.Margin() || gap > l.Margin()+2*time.Second {
				t.Errorf("the next run started %v after the deadline, want just over %v; Check = %v", gap, l.Margin(), l.Check())
			}
			next.release(t)
			link.Heal()
			_ = l.Unlock() // it is lost
		})
	}
}
