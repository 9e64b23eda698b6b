package interop

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// While a peer holds the lock, TryLock fails and Holder reports only an owner and an
// expiry.
func TestPeerHolds(t *testing.T) {
	eachPeer(t, func(p pair) {
		c, err := redisstore.Open(context.Background(), "redis://"+p.redis.Addr()+"/"+p.peer.parameters(), nil)
		if err != nil {
			p.Fatal(err)
		}
		defer func() { _ = c.Close(context.Background()) }()
		p.mustAcquire(p.d, longTTL)
		if _, err := c.Mutex(p.name, nil).TryLock(context.Background()); !errors.Is(err, holdfast.ErrHeld) {
			p.Errorf("TryLock while the peer holds the lock = %v, want ErrHeld", err)
		}
		h, err := c.Holder(context.Background(), p.name)
		if err != nil || h.Host != "" || h.Token != 0 || h.Until.IsZero() || h.Owner == "" {
			p.Errorf("Holder = %+v, %v; want only Owner and Until", h, err)
		}
		p.unlock(p.d, "")
		if _, err := c.Holder(context.Background(), p.name); !errors.Is(err, holdfast.ErrNotHeld) {
			p.Errorf("Holder after the peer's release: %v, want ErrNotHeld", err)
		}
	})
}

// Holdfast and other libraries exclude each other.
func TestB185PeersExclude(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		p.mustAcquire(holder, longTTL)
		p.mustBeBusy(other)
		p.unlock(holder, "")
		p.mustAcquire(other, longTTL)
		p.mustBeBusy(holder)
		p.unlock(other, "")
		p.record("excludes", "yes")
	})
}

// When a holder is stopped past its TTL, the other side acquires the lock. After the
// holder resumes, its extension and release have no effect.
func TestExpiry(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		holder = holder.Peer.Start(p, p.redis.Addr()) // a dedicated process, stopped below
		p.mustAcquire(holder, shortTTL)
		c := p.startExpiryWaiter(other)
		holder.Freeze()
		p.awaitAcquired(other, c)
		value, left := p.readKey()
		p.resumeStaleHolder(holder)
		if v, l := p.readKey(); v != value || l > left || l < left-longTTL/2 {
			p.Errorf("after a late extend and release the value is %q with %d ms left; it was %q with %d", v, l, value, left)
		}
		p.mustBeBusy(holder)
		p.unlock(other, "waiter")
		p.record("late calls", "harmless")
	})
}

// An extended or renewed lock continues to exclude the other side.
func TestExtension(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		switch {
		case holder.Supports("extend"):
			p.mustAcquire(holder, longTTL/3)
			holder.Must(Request{Op: "extend", Name: p.name, TTL: longTTL})
			if _, left := p.readKey(); left <= longTTL/3 {
				p.Errorf("after an extension by %s to %d ms the lock has %d left", holder.Peer.Name, longTTL, left)
			}
		case holder.Peer.Renews:
			p.mustAcquire(holder, 2*shortTTL)
			_, least := p.readKey()
			testutil.Eventually(p, "the lock is renewed", func() bool {
				_, left := p.readKey()
				longer := left > least
				least = min(least, left)
				return longer
			})
		default: // the library can neither extend nor renew
			return
		}
		p.mustBeBusy(other)
		p.unlock(holder, "")
	})
}

// A waiter acquires the lock soon after its release. A peer that sends no requests
// while it waits is recorded as notified.
func TestWaiter(t *testing.T) {
	bothWays(t, func(p pair, holder, other *Driver) {
		p.mustAcquire(holder, endless)
		woken := wokenByPolling
		p.handOver(holder, other, func(m *redistest.Monitor) {
			if other == p.d && p.awaitQuiet(other, m) > 0 {
				woken = wokenByNotification
			}
		})
		p.unlock(other, "waiter")
		if other == p.d {
			p.record("woken", woken)
		}
	})
}

// When the holder is killed, the other side acquires the lock after its TTL.
func TestKilledHolder(t *testing.T) {
	bothWays(t, func(p pair, side, other *Driver) {
		holder := side.Peer.Start(p, p.redis.Addr()) // a dedicated process, killed below
		const ttl = shortTTL * time.Millisecond
		began := time.Now()
		p.mustAcquire(holder, shortTTL)
		if left := p.remainingTTL(); left > ttl {
			p.Errorf("the lock has %v left, want at most %v", left, ttl)
		}
		c := p.startExpiryWaiter(other)
		holder.Kill()
		p.checkAcquiredAtExpiry(other, c, began.Add(ttl))
		p.unlock(other, "waiter")
		p.record("killed", "at the TTL")
	})
}
