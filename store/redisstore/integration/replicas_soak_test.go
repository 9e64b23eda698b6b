//go:build soak

package integration

import (
	"context"
	"crypto/rand"
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestReplicaConfirmation checks replicas=1. An unconfirmed grant is released, a lease
// whose renewals are unconfirmed ends, and a confirmed grant survives a failover.
func TestReplicaConfirmation(t *testing.T) {
	t.Parallel()
	g := redistest.StartGroup(t, redistest.Spec{})
	master := g.Master()
	c := openURL(t, g.URL()+"?replicas=1&replicas_timeout=1s")
	held, err := c.Mutex("held", &holdfast.MutexOptions{TTL: 4 * time.Second}).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	g.DisconnectReplicas(master)
	checkNotReplicated(t, c, "0 of 1 replicas")
	free := func() bool { return master.Do("EXISTS", "k") == int64(0) }
	testutil.Eventually(t, "the unconfirmed grant is released", free)
	<-held.Context().Done()
	if cause := context.Cause(held.Context()); !errors.Is(cause, holdfast.ErrLost) {
		t.Errorf("the lease ended with %v, want ErrLost", cause)
	}

	g.Heal(master)
	g.Servers[2].Kill() // so that the replica that confirms is the one that is promoted
	g.WaitReady()
	l, err := c.Mutex("k", nil).Lock(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	master.Kill()
	other := openURL(t, "redis://"+g.WaitFailover(master).Addr())
	if _, err := other.Mutex("k", nil).TryLock(t.Context()); !errors.Is(err, holdfast.ErrHeld) {
		t.Errorf("TryLock after the failover: %v, want ErrHeld", err)
	}
	if err := unlockWithRetry(l); err != nil {
		t.Error(err)
	}
}

// TestTooManyReplicas checks that an acquire fails if it requires more replicas than
// exist, including on the target node of a slot migration.
func TestTooManyReplicas(t *testing.T) {
	t.Parallel()
	g, c := redistest.SharedGroup(t), redistest.SharedCluster(t)
	checkNotReplicated(t, openURL(t, g.URL()+"?replicas=3&replicas_timeout=2s&prefix="+rand.Text()), "2 of 3 replicas")

	ce := newClusterEnv(t, c)
	open := func(prefix string) *holdfast.Client {
		return openURL(t, "redis+cluster://"+ce.Addr()+"?replicas=2&replicas_timeout=1s&prefix="+prefix)
	}
	checkNotReplicated(t, open(ce.prefix), "1 of 2 replicas")
	moving := "{" + ce.prefix + "}"
	m := c.StartMove(moving, ce.otherMaster(moving))
	checkNotReplicated(t, open(moving), "1 of 2 replicas")
	m.MigrateKeys()
	m.Finish()
}
