package redisstore_test

import (
	"context"
	"crypto/rand"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// With replicas=1 a lock counts only when a replica has it: without one it is given
// back, and a lease ends that cannot be renewed there.
func TestReplicas(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	master := g.Master()
	c := openURL(t, g.URL()+"?replicas=1&replicas_timeout=1s")
	held, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 4 * time.Second}).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g.Cut(master)
	refused(t, c, "0 of 1 replicas")
	free := func() bool { return master.Do("EXISTS", "k") == int64(0) }
	newSite(t, master, redisstore.HashLayout).until("given back", free)
	<-held.Context().Done()
	if cause := context.Cause(held.Context()); !errors.Is(cause, holdfast.ErrLost) {
		t.Errorf("the lease ended with %v", cause)
	}

	g.Heal(master)
	g.Servers[2].Kill() // so that the other one confirms, and takes over
	g.Settle()
	l, err := c.Mutex("k", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	master.Kill() // and its heir has the lock
	other := openURL(t, "redis://"+g.Successor(master).Addr())
	if _, err := other.Mutex("k", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
		t.Errorf("after the failover: %v", err)
	}
	if err := unlock(l); err != nil {
		t.Error(err)
	}
}

// refused wants k to be free, and not to be had.
func refused(t *testing.T, c *holdfast.Client, says string) {
	t.Helper()
	_, err := c.Mutex("k", nil).TryLock(t.Context())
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

// Replicas that do not exist are missed, also those of a node to which a lock moves.
func TestTooManyReplicas(t *testing.T) {
	t.Parallel()
	g, c := redistest.SharedGroup(t), redistest.SharedCluster(t)
	refused(t, openURL(t, g.URL()+"?replicas=3&replicas_timeout=2s&prefix="+rand.Text()), "2 of 3 replicas")

	f := &field{newSite(t, c.Nodes[0], redisstore.HashLayout), c}
	open := func(prefix string) *holdfast.Client {
		return openURL(t, "redis+cluster://"+f.Addr()+"?replicas=2&replicas_timeout=1s&prefix="+prefix)
	}
	refused(t, open(f.prefix), "1 of 2 replicas")
	moving := "{" + f.prefix + "}"
	m := c.StartMove(moving, f.other(moving))
	refused(t, open(moving), "1 of 2 replicas")
	m.Keys()
	m.Finish()
}
