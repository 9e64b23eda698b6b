package settings

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/shard"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestTTLOfTheURLReachesEveryStore(t *testing.T) {
	each(t, stores.All(), func(t *testing.T, s stores.Store) {
		c := open(t, stores.WithParam(s.URL(t), "ttl=40s"), &holdfast.Options{Timeout: testutil.Timeout})
		start := time.Now()
		lease, err := c.Mutex("a", nil).Lock(t.Context())
		must(t, err)
		if session := lease.SessionTimeout(); session > 0 {
			if session != 40*time.Second {
				t.Errorf("the session lasts %v", session)
			}
		} else if left := lease.Deadline().Sub(start); left < 30*time.Second {
			t.Errorf("the lease lasts %v", left)
		}
		must(t, lease.Unlock())
	})
}

func TestShortTTLOfTheURLLeavesTheSessionAlone(t *testing.T) {
	stores.SkipUnlessSelected(t, "zookeeper")
	t.Parallel()
	c := open(t, stores.WithParam(stores.Named("zookeeper").URL(t), "ttl=10s"), &holdfast.Options{Timeout: testutil.Timeout})
	lease, err := c.Mutex("a", &holdfast.MutexOptions{TTL: 30 * time.Second}).Lock(t.Context())
	must(t, err)
	if got := lease.SessionTimeout(); got != 30*time.Second {
		t.Errorf("the session lasts %v", got)
	}
	must(t, lease.Unlock())
}

// lockEveryKind returns a lock of each kind that sets no TTL, and one that does.
func lockEveryKind(t *testing.T, c *holdfast.Client) {
	ctx := t.Context()
	check := func(_ any, err error) { t.Helper(); must(t, err) }
	check(c.Mutex("mutex", nil).Lock(ctx))
	check(c.RWMutex("rw", nil).RLock(ctx))
	check(c.Semaphore("semaphore", 2, nil).Acquire(ctx, 1))
	check(c.Election("election", nil).Campaign(ctx, ""))
	check(c.Once("once", time.Hour, nil).Start(ctx))
	check(c.Multi([]string{"multi"}, nil).Lock(ctx))
	check(c.Mutex("own", &holdfast.MutexOptions{TTL: 7 * time.Second}).Lock(ctx))
	check(c.Mutex("unrenewed", &holdfast.MutexOptions{NoRenew: true}).Lock(ctx))
	for name, o := range map[string]*holdfast.MutexOptions{"detached": nil, "own-detached": {TTL: 7 * time.Second}} {
		lease, err := c.Mutex(name, o).Lock(ctx)
		must(t, err)
		check(lease.Detach(ctx))
	}
}

func TestDefaultTTLShortensOnlyRenewedLocks(t *testing.T) {
	for _, ttl := range []time.Duration{5 * time.Second, 80 * time.Second} {
		synctest.Test(t, func(t *testing.T) {
			c := open(t, "memory:?ttl="+ttl.String(), nil)
			lockEveryKind(t, c)
			unrenewed := max(ttl, 30*time.Second)
			for name, want := range map[string]time.Duration{
				"mutex": ttl, "rw": ttl, "semaphore": ttl, "election": ttl, "once": ttl, "multi": ttl,
				"own": 7 * time.Second, "own-detached": 7 * time.Second, "unrenewed": unrenewed, "detached": unrenewed,
			} {
				h, err := c.Holder(t.Context(), name)
				must(t, err)
				if got := time.Until(h.Until); got != want {
					t.Errorf("with ttl=%v, %s lasts %v, want %v", ttl, name, got, want)
				}
			}
		})
	}
}

func TestShardsHaveTheDefaultTTL(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := open(t, "memory:?ttl=80s", nil)
		ctx, cancel := context.WithCancel(t.Context())
		var left time.Duration
		_ = shard.New(c, "group", 1, nil).Run(ctx, func(_ context.Context, _ int, lease *holdfast.Lease) error {
			left = time.Until(lease.Deadline())
			cancel()
			return nil
		})
		if left < time.Minute {
			t.Errorf("the shard's lease lasts %v", left)
		}
	})
}

func TestTTLOfTheOptionsWinsOverTheURL(t *testing.T) {
	if got := open(t, "memory:?ttl=80s", &holdfast.Options{TTL: time.Minute}).TTL(); got != time.Minute {
		t.Errorf("the default TTL is %v", got)
	}
}
