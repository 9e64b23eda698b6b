//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// v0.1.0 takes a read-write lock on Redis for Redisson's. It waits for it, and neither
// its unlock nor the late requests of its former hold change it.
func TestRedisReleaseAndReadWriteLocks(t *testing.T) {
	t.Parallel()
	releaseBin := v010.command(t)
	for _, name := range []string{"readers", "revoked-reader", "writer", "downgraded"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := hashKind.start(t)
			release, server := cli{releaseBin, s.url}, s.servers[0]
			seedCounter(t, release, s, "job", tokenBase)
			c := open(t, s.url, holdfast.Options{})
			rw := c.RWMutex("job", &holdfast.RWMutexOptions{TTL: time.Hour})

			// v0.1.0 loses its hold unawares, and goes on to renew and release it.
			stale := release.start(t, "run --json --ttl 9s job -- cat")
			stale.event(t, "started")
			for _, lock := range []func(context.Context) (*holdfast.Lease, error){rw.TryRLock, rw.TryLock} {
				if _, err := lock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
					t.Fatalf("got %v beside the release's hold, want ErrHeld", err)
				}
			}
			tokens := []int64{stale.token(t)}
			server.Do("DEL", "app:job")

			locks := []func(context.Context) (*holdfast.Lease, error){rw.Lock}
			if name == "readers" || name == "revoked-reader" {
				locks = []func(context.Context) (*holdfast.Lease, error){rw.RLock, rw.RLock}
			}
			var leases []*holdfast.Lease
			for _, lock := range locks {
				l, err := lock(t.Context())
				must(t, err)
				leases, tokens = append(leases, l), append(tokens, l.Token())
			}
			switch name {
			case "downgraded":
				must(t, leases[0].Downgrade(t.Context()))
			case "revoked-reader":
				h, err := c.Holder(t.Context(), "job")
				must(t, errors.Join(err, c.Revoke(t.Context(), h, nil)))
			}
			before := fmt.Sprint(server.Do("HGETALL", "app:job"))

			stale.wait(t, 76)
			release.run(t, 75, "run --no-wait job -- true")
			release.run(t, 0, "show job")
			for _, line := range []string{"unlock --yes job", "unlock --yes --now job"} {
				if release.start(t, line).exitCode(t) == 0 {
					t.Errorf("the release's %q succeeded", line)
				}
			}
			waiter := release.start(t, "run --json --wait 1m job -- true")
			waiter.event(t, "waiting")
			if after := fmt.Sprint(server.Do("HGETALL", "app:job")); after != before {
				t.Errorf("the release has changed the lock from %s to %s", before, after)
			}
			if left := server.Do("PTTL", "app:job").(int64); left < (50 * time.Minute).Milliseconds() {
				t.Errorf("the lock has %d ms left, want about an hour", left)
			}
			for _, l := range leases {
				if err := l.Unlock(); err != nil && !errors.Is(err, holdfast.ErrRevoked) {
					t.Error(err)
				}
			}
			waiter.wait(t, 0)
			checkGrowing(t, tokenBase, append(tokens, waiter.token(t)))
		})
	}
}
