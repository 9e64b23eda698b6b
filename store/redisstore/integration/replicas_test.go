package integration

import (
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// checkNotReplicated checks that TryLock of the free lock "k" fails with
// ErrNotReplicated and the given text.
func checkNotReplicated(t *testing.T, c *holdfast.Client, text string) {
	t.Helper()
	_, err := c.Mutex("k", longTTL).TryLock(t.Context())
	if !errors.Is(err, holdfast.ErrNotReplicated) || !strings.Contains(err.Error(), text) {
		t.Errorf("TryLock: %v, want ErrNotReplicated containing %q", err, text)
	}
}

// TestServerWithoutWAIT checks that the WAIT command is needed only if replicas is set.
func TestServerWithoutWAIT(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--rename-command", "WAIT", ""}})
	c := openURL(t, s.URL())
	if err := c.Do(t.Context(), "k", noop); err != nil {
		t.Error(err)
	}
	_, err := redisstore.Open(t.Context(), s.URL()+"?replicas=1", longTimeout)
	if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "allow the WAIT command") {
		t.Errorf("Open with replicas=1: %v, want ErrRefused with a remedy", err)
	}
}

// TestUnconfirmedGrant checks that a grant that no replica confirms fails, and is
// released long before its TTL.
func TestUnconfirmedGrant(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		checkNotReplicated(e.T, e.open("replicas=1", "replicas_timeout=10ms"), "0 of 1 replicas")
		testutil.Eventually(e, "the lock is released", func() bool { return e.pttl(e.key("k")) == -2 })
	})
}

// TestUnconfirmedWrites checks that values, latches and transfers wait for replicas, in a
// repeated request too.
func TestUnconfirmedWrites(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	_, store := openStore(t, e.url(e.Addr(), "replicas=1", "replicas_timeout=1ms"), *longTimeout)
	e.putLock("k", holdfastOwner, longTTL.TTL)
	from := driver.Hold{Name: "k", Kind: driver.Mutex, Owner: holdfastOwner, Token: 1}
	for range 2 {
		_, putErr := store.Put(t.Context(), driver.Put{Name: "k", Version: 1, Data: []byte("x")})
		_, latchErr := store.UpdateLatch(t.Context(), driver.LatchUpdate{Name: "latch", Op: driver.SetLatch, ID: 1, Count: 1})
		_, transferErr := store.Transfer(t.Context(), driver.Transfer{From: from, To: redissonOwner, TTL: longTTL.TTL})
		for call, err := range map[string]error{"Put": putErr, "UpdateLatch": latchErr, "Transfer": transferErr} {
			if !errors.Is(err, driver.ErrNotReplicated) {
				t.Errorf("%s: %v, want ErrNotReplicated", call, err)
			}
		}
	}
}
