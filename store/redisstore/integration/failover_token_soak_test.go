//go:build soak

package integration

import (
	"context"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestTokensAfterFailover partitions a master from its replicas and sentinels. It keeps
// granting locks while a replica whose clock is behind replaces it. Every token of the
// new master must be greater than every token of the old one.
func TestTokensAfterFailover(t *testing.T) {
	t.Parallel()
	for name, behind := range map[string]time.Duration{"0s": 0, "2s": 2 * time.Second, "30m": 30 * time.Minute} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			before, during, after := tokensAcrossPartition(t, behind, "tokens=own")
			if n := misordered(before, during, after); n > 0 {
				t.Errorf("%d tokens are out of order: old master %d before and %d during the partition, new master %d",
					n, before, during, after)
			}
		})
	}
}

func TestSharedCounterGrowsAcrossAFailover(t *testing.T) {
	t.Parallel()
	if n := misordered(tokensAcrossPartition(t, 0, "tokens=redisson")); n > 0 {
		t.Errorf("%d tokens are out of order", n)
	}
}

// TestTokensAfterFailoverToAClockFarBehind is the control for TestTokensAfterFailover. The
// epoch does not make up for half a day.
func TestTokensAfterFailoverToAClockFarBehind(t *testing.T) {
	t.Parallel()
	if misordered(tokensAcrossPartition(t, 12*time.Hour, "tokens=own")) == 0 {
		t.Error("the tokens stayed in order; the scenario cannot detect repeated tokens")
	}
}

// misordered counts the new master's tokens that do not exceed all of the old master's.
func misordered(before, during, after []int64) (n int) {
	highest := slices.Max(slices.Concat(before, during))
	for _, token := range after {
		if token <= highest {
			n++
		}
	}
	return n
}

// tokensAcrossPartition returns one lock's tokens from the old master before and during
// a partition, and from the new master after the failover.
func tokensAcrossPartition(t *testing.T, behind time.Duration, parameter string) (before, during, after []int64) {
	g := redistest.StartGroup(t, adjustableClock)
	old := g.Master()
	for _, s := range g.Servers {
		if s != old {
			s.Skew(-behind)
		}
	}
	viaSentinel := openURL(t, g.URL()+"?"+parameter)
	direct := openURL(t, "redis://"+old.Addr()+"?"+parameter)
	acquire := func(c *holdfast.Client) int64 {
		var token int64
		if err := c.Do(t.Context(), "k", func(_ context.Context, l *holdfast.Lease) error {
			token = l.Token()
			return nil
		}); err != nil {
			t.Error(err)
		}
		return token
	}
	before = []int64{acquire(viaSentinel), acquire(direct)}
	old.Do("WAIT", 2, 0)
	g.DisconnectReplicas(old)
	for range 20 {
		before = append(before, acquire(viaSentinel), acquire(direct))
	}

	g.Partition(old)
	var wg sync.WaitGroup
	done := make(chan struct{})
	wg.Go(func() {
		for {
			select {
			case <-done:
				return
			default:
				during = append(during, acquire(direct))
				time.Sleep(time.Millisecond)
			}
		}
	})
	promoted := g.WaitFailover(old)
	for range 5 {
		after = append(after, acquire(openURL(t, g.URL()+"?"+parameter)), acquire(openURL(t, "redis://"+promoted.Addr()+"?"+parameter)))
	}
	close(done)
	wg.Wait()
	return before, during, after
}

// TestTokensAfterClusterFailover checks that tokens increase after the promotion of a
// cluster replica that lacks the latest grant and whose clock is behind.
func TestTokensAfterClusterFailover(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, adjustableClock)
	master := c.Master("k")
	promoted := c.Replica(master)
	promoted.Skew(-30 * time.Minute)
	locks := openURL(t, "redis+cluster://"+master.Addr())
	e := newEnv(t, master, "")
	e.nextToken(locks, "k")
	promoted.Freeze()
	master.Do("CLIENT", "KILL", "TYPE", "replica")
	lost := e.nextToken(locks, "k")
	master.Kill()
	promoted.Thaw()
	c.Promote(promoted)
	if token := e.nextToken(openURL(t, "redis+cluster://"+promoted.Addr()), "k"); token <= lost {
		t.Errorf("token from the new master = %d, want more than the old master's %d", token, lost)
	}
}
