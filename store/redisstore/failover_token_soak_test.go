//go:build soak

package redisstore_test

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// A master is parted from its replicas and sentinels, and goes on granting on its
// side, while another server takes its place, whose clock is behind. No grant of
// the new one repeats a token of the old one, or is below it; and none that the old
// one still gives is above.
func TestTokensAfterFailover(t *testing.T) {
	for name, behind := range map[string]time.Duration{"0s": 0, "2s": 2 * time.Second, "30m": 30 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			before, meanwhile, after := splitTokens(t, behind, "tokens=own")
			if wrong := misordered(before, meanwhile, after); wrong > 0 {
				t.Errorf("%d tokens are out of order: the old master gave %d, and %d when it was replaced, the new one %d",
					wrong, before, meanwhile, after)
			}
		})
	}
}

// A counter that only counts fails the same test: the new master repeats what it
// has not heard of.
func TestCounterAfterFailover(t *testing.T) {
	t.Parallel()
	if misordered(splitTokens(t, 0, "tokens=redisson")) == 0 {
		t.Error("a plain counter passes: the test sees nothing")
	}
}

// misordered counts the tokens of a new master that are not above all of the old
// one.
func misordered(before, meanwhile, after []int64) (wrong int) {
	most := slices.Max(slices.Concat(before, meanwhile))
	for _, token := range after {
		if token <= most {
			wrong++
		}
	}
	return wrong
}

// splitTokens returns the tokens of one name: of a master before it was replaced
// and since, and of its successor to clients new and old.
func splitTokens(t *testing.T, behind time.Duration, parameter string) (before, meanwhile, after []int64) {
	g := redistest.StartGroup(t, clocked)
	old := g.Master()
	for _, s := range g.Servers {
		if s != old {
			s.Skew(-behind)
		}
	}
	follower := openURL(t, g.URL()+"?"+parameter)
	stayer := openURL(t, "redis://"+old.Addr()+"?"+parameter)
	take := func(c *holdfast.Client) int64 {
		var token int64
		if err := c.Do(t.Context(), "k", func(_ context.Context, l *holdfast.Lease) error {
			token = l.Token()
			return nil
		}); err != nil {
			t.Error(err)
		}
		return token
	}
	before = []int64{take(follower), take(stayer)}
	old.Do("WAIT", 2, 0)
	g.Cut(old)
	for range 20 {
		before = append(before, take(follower), take(stayer))
	}

	g.Part(old)
	var side sync.WaitGroup
	over := make(chan struct{})
	side.Go(func() {
		for {
			select {
			case <-over:
				return
			default:
				meanwhile = append(meanwhile, take(stayer))
				time.Sleep(time.Millisecond)
			}
		}
	})
	heir := g.Successor(old)
	for range 5 {
		after = append(after, take(openURL(t, g.URL()+"?"+parameter)), take(openURL(t, "redis://"+heir.Addr()+"?"+parameter)))
	}
	close(over)
	side.Wait()
	return before, meanwhile, after
}
