//go:build soak && (linux || darwin || freebsd)

package compat

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// v0.1.0 takes a semaphore on Redis for someone's data. Neither its commands nor the late
// requests of its former hold change it.
func TestRedisReleaseAndSemaphores(t *testing.T) {
	t.Parallel()
	releaseBin := v010.command(t)
	for _, kind := range []storeKind{hashKind, stringKind} {
		t.Run(kind.name, func(t *testing.T) {
			t.Parallel()
			s := kind.start(t)
			release, server := cli{releaseBin, s.url}, s.servers[0]
			seedCounter(t, release, s, "job", tokenBase)
			semaphore := open(t, s.url, holdfast.Options{}).Semaphore("job", 3, &holdfast.SemaphoreOptions{TTL: time.Hour})

			// v0.1.0 loses its hold unawares, and goes on to renew and release it.
			stale := release.start(t, "run --json --ttl 9s job -- cat")
			stale.event(t, "started")
			if _, err := semaphore.TryAcquire(t.Context(), 1); !errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), "in use as a mutex") {
				t.Fatalf("got %v beside the release's hold, want ErrKind", err)
			}
			server.Do("DEL", "app:job")
			lease, err := semaphore.TryAcquire(t.Context(), 1)
			must(t, err)
			before := fmt.Sprint(server.Do("DEBUG", "DIGEST-VALUE", "app:job"))

			stale.wait(t, 76)
			for _, line := range []string{"run --no-wait job -- true", "run job -- true", "unlock --yes job", "unlock --yes --now job"} {
				p := release.start(t, line)
				if code, out := p.exitCode(t), readFile(t, p.output); code == 0 || !strings.Contains(out, "zset") {
					t.Errorf("the release's %q: exit code %d, want a failure that names the key's type\n%s", line, code, out)
				}
			}
			release.run(t, 0, "ls")
			if fmt.Sprint(server.Do("DEBUG", "DIGEST-VALUE", "app:job")) != before {
				t.Error("the release has changed the semaphore")
			}
			if left := server.Do("PTTL", "app:job").(int64); left < (50 * time.Minute).Milliseconds() {
				t.Errorf("the semaphore has %d ms left, want about an hour", left)
			}
			must(t, lease.Unlock())
			next := release.run(t, 0, "run --json --no-wait job -- true")
			checkGrowing(t, tokenBase, []int64{stale.token(t), lease.Token(), next.token(t)})
		})
	}
}
