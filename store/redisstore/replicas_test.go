package redisstore_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// refused wants k to be free, and not to be had.
func refused(t *testing.T, c *holdfast.Client, says string) {
	t.Helper()
	_, err := c.Mutex("k", long).TryLock(t.Context())
	if !errors.Is(err, holdfast.ErrNotReplicated) || !strings.Contains(err.Error(), says) {
		t.Errorf("TryLock said %v, want %q", err, says)
	}
}

// A service without WAIT is as good until replicas are asked for.
func TestNoWait(t *testing.T) {
	s := redistest.Start(t, redistest.Spec{Args: []string{"--rename-command", "WAIT", ""}})
	c := openURL(t, s.URL())
	if err := c.Do(t.Context(), "k", func(context.Context, *holdfast.Lease) error { return nil }); err != nil {
		t.Error(err)
	}
	_, err := redisstore.Open(t.Context(), s.URL()+"?replicas=1", unhurried)
	if !errors.Is(err, holdfast.ErrRefused) || !strings.Contains(err.Error(), "leave out replicas") {
		t.Errorf("said %v", err)
	}
}

// A grant that no replica confirms fails, and is released long before its TTL.
func TestUnconfirmedGrant(t *testing.T) {
	sharing(t, func(s *site) {
		refused(s.T, s.open("replicas=1", "replicas_timeout=10ms"), "0 of 1 replicas")
		testutil.Eventually(s, "the lock is released", func() bool { return s.pttl(s.key("k")) == -2 })
	})
}
