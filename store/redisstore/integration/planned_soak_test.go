//go:build soak && unix

package integration

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A planned is a group whose last sentinel is about to lead a failover.
type planned struct {
	*testing.T
	*redistest.Group
	old, leader *redistest.Server
}

func newPlanned(t *testing.T, spec redistest.Spec) planned {
	t.Parallel()
	spec.Defaults = true
	g := redistest.StartGroup(t, spec)
	p := planned{t, g, g.Servers[0], g.Sentinels[2]}
	p.awaitLeader()
	return p
}

// awaitLeader waits until the leader would accept a failover.
func (p planned) awaitLeader() {
	testutil.Eventually(p, "the leader has examined the replicas", func() bool {
		return strings.Count(fmt.Sprint(p.leader.Do("SENTINEL", "REPLICAS", redistest.GroupName)), "master-link-status ok") == 2
	})
}

// open returns a client with default options, whose URL lists only the given sentinels.
func (p planned) open(query string, addrs ...string) *holdfast.Client {
	u, _ := url.Parse(p.Servers[0].URL())
	address := fmt.Sprintf("%s+sentinel://%s/%s?timeout=3s&%s", u.Scheme, strings.Join(addrs, ","), redistest.GroupName, query)
	return openURL(p.T, address)
}

func (p planned) openFirst() *holdfast.Client { return p.open("", p.Sentinels[0].Addr()) }

// announce starts the failover, and returns when the leader has told a replica to take over.
func (p planned) announce() {
	p.leader.Do("SENTINEL", "FAILOVER", redistest.GroupName)
	testutil.Eventually(p, "the leader waits for the promotion", func() bool {
		return strings.Contains(fmt.Sprint(p.leader.Do("SENTINEL", "MASTER", redistest.GroupName)), "wait_promotion")
	})
}

// promoteByHand carries out the order that blockPromotion has held up, and returns the new master.
func (p planned) promoteByHand() *redistest.Server {
	for _, replica := range p.leader.Do("SENTINEL", "REPLICAS", redistest.GroupName).([]any) {
		for _, s := range p.Servers[1:] {
			if text := fmt.Sprint(replica); strings.Contains(text, "promoted") && strings.Contains(text, " port "+servertest.Port(s.Addr())+" ") {
				s.Do("REPLICAOF", "NO", "ONE")
				return s
			}
		}
	}
	p.Fatal("the leader has chosen no replica")
	return nil
}

// blockPromotion makes the replicas refuse the leader's order.
func (p planned) blockPromotion() {
	for _, s := range p.Servers[1:] {
		s.Do("ACL", "SETUSER", "redistest-sentinel", "-slaveof", "-replicaof")
	}
}

func (p planned) tryLock(c *holdfast.Client, name string) *holdfast.Lease {
	p.Helper()
	l, err := c.Mutex(name, nil).TryLock(p.Context())
	servertest.Check(p, err)
	return l
}

func (p planned) wantKeys(s *redistest.Server, want int64, keys ...any) {
	p.Helper()
	if got := s.Do(append([]any{"EXISTS"}, keys...)...); got != want {
		p.Errorf("%s has %d of %v, want %d", s.Addr(), got, keys, want)
	}
}

// checkNothingIsLost acquires and releases during a failover.
func (p planned) checkNothingIsLost(c *holdfast.Client) {
	released := p.tryLock(c, "released")
	next := p.during(released.Unlock, func() error { return errorOf(c.Mutex("acquired", nil).TryLock(p.Context())) })
	p.wantKeys(next, 1, "acquired")
	p.wantKeys(next, 0, "released")
}

// during makes calls while the old master takes writes that no replica gets. It then completes
// the failover, and returns the new master once all calls have succeeded.
func (p planned) during(calls ...func() error) *redistest.Server {
	p.blockPromotion()
	p.announce()
	p.DisconnectReplicas(p.old)
	var results []<-chan error
	for _, call := range calls {
		results = append(results, async(call))
	}
	time.Sleep(500 * time.Millisecond) // A client that does not pause would send them now.
	next := p.promoteByHand()
	for _, result := range results {
		servertest.Check(p, <-result)
	}
	return next
}

func errorOf[T any](_ T, err error) error { return err }

func TestPlannedFailoverWithPasswordsTLSAndHostNames(t *testing.T) {
	p := newPlanned(t, redistest.Spec{TLS: true, Password: "secret", HostNames: true})
	file := filepath.Join(t.TempDir(), "password")
	servertest.Check(t, os.WriteFile(file, []byte("secret"), 0o600))
	query := url.Values{
		"tls_ca": {p.old.CAFile()}, "tls_cert": {p.old.CertFile()}, "tls_key": {p.old.KeyFile()},
		"password_file": {file}, "sentinel_password_file": {file},
	}
	p.checkNothingIsLost(p.open(query.Encode(), "localhost:"+servertest.Port(p.Sentinels[0].Addr())))
	if got := fmt.Sprint(p.leader.Do("SENTINEL", "GET-MASTER-ADDR-BY-NAME", redistest.GroupName)); !strings.Contains(got, "localhost") {
		t.Errorf("the leader calls the master %s, want a host name", got)
	}
}

func TestPlannedFailoverBesideASilentSentinel(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	p.Sentinels[0].Freeze()
	p.checkNothingIsLost(p.open("", p.Sentinels[0].Addr(), p.Sentinels[1].Addr()))
}

func TestPlannedFailoverBesideASentinelThatRefusesTheChannels(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	p.Sentinels[0].Do("ACL", "SETUSER", "default", "-subscribe")
	p.checkNothingIsLost(p.openFirst())
}

func TestPlannedFailoverAfterTheLeaderHasRestarted(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	c := p.openFirst()
	p.leader.Restart()
	p.awaitLeader()
	testutil.Eventually(t, "the client listens again", func() bool {
		return strings.Contains(p.leader.Do("CLIENT", "LIST", "TYPE", "pubsub").(string), "user=default")
	})
	p.checkNothingIsLost(c)
}

func TestClientThatStartsDuringAPlannedFailoverWaits(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	next := p.during(func() error {
		c, err := holdfast.Open(t.Context(), p.URL(), nil)
		if err != nil {
			return err
		}
		t.Cleanup(func() { _ = c.Close(canceledContext()) })
		return errorOf(c.Mutex("k", nil).TryLock(t.Context()))
	})
	p.wantKeys(next, 1, "k")
}

// The old master is made slow, so that it confirms the requests during the pause.
func TestRequestsInFlightAreRepeatedOnTheNewMaster(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	clients := []*holdfast.Client{p.openFirst(), p.openFirst(), p.openFirst(), p.openFirst()}
	released, extended := p.tryLock(clients[0], "released"), p.tryLock(clients[1], "extended")
	latch := clients[3].Latch("latch", nil)
	_, err := latch.Set(t.Context(), 1)
	servertest.Check(t, err)
	for i, c := range clients { // The next requests then need no handshake.
		servertest.Check(t, p.tryLock(c, fmt.Sprint(i)).Unlock())
	}
	p.blockPromotion()
	p.old.Do("CLIENT", "PAUSE", 60_000, "WRITE")
	results := []<-chan error{
		async(released.Unlock),
		async(func() error { return extended.Extend(t.Context(), time.Hour) }),
		async(func() error { return errorOf(clients[2].Mutex("acquired", nil).TryLock(t.Context())) }),
		async(func() error { return errorOf(latch.CountDown(t.Context())) }),
	}
	testutil.Eventually(t, "the requests have arrived", func() bool {
		return strings.Count(p.old.Do("CLIENT", "LIST").(string), " flags=b ") >= len(results)
	})
	p.announce()
	p.DisconnectReplicas(p.old)
	p.old.Do("CLIENT", "UNPAUSE")
	testutil.Eventually(t, "the old master has run them", func() bool {
		return p.old.Do("EXISTS", "acquired") == int64(1) && p.old.Do("EXISTS", "released", "latch") == int64(0)
	})
	next := p.promoteByHand()
	for _, result := range results {
		servertest.Check(t, <-result)
	}
	p.wantKeys(next, 1, "acquired")
	p.wantKeys(next, 0, "released", "latch")
	if left := next.Do("TTL", "extended").(int64); left < 3000 {
		t.Errorf("the extended lock has %d s left on the new master, want about an hour", left)
	}
}

// A client that knows nothing of the failover hands the lock over on the old master.
func TestHandOffOnTheOldMasterIsNotBelieved(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	holder, waiter := p.tryLock(openURL(t, p.old.URL()), "k"), p.openFirst()
	ctx, cancel := context.WithTimeout(t.Context(), 4*time.Second)
	defer cancel()
	granted := async(func() error {
		_, err := waiter.Mutex("k", &holdfast.MutexOptions{TTL: 5 * time.Second}).Lock(ctx) // so short that a notification is a grant
		return err
	})
	testutil.Eventually(t, "the waiter has a ticket", func() bool {
		return strings.Contains(fmt.Sprint(p.old.Do("ZRANGE", "{k}:hf:queue", 0, -1)), " sg")
	})
	p.during(holder.Unlock)
	if err := <-granted; !errors.Is(err, holdfast.ErrHeld) {
		t.Errorf("Lock: %v, want ErrHeld, because the new master still has the first holder", err)
	}
}

func TestAbortedFailoverFailsNoCall(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	c := p.openFirst()
	p.blockPromotion()
	p.leader.Do("SENTINEL", "SET", redistest.GroupName, "failover-timeout", 1000)
	p.announce()
	p.tryLock(c, "k")
	if state := fmt.Sprint(p.leader.Do("SENTINEL", "MASTER", redistest.GroupName)); strings.Contains(state, "failover_in_progress") {
		t.Error("the lock was granted before the abort")
	}
	p.wantKeys(p.old, 1, "k")
}

func TestLockingResumesAfterTheLeaderHasDied(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	c := p.openFirst()
	held := p.tryLock(c, "held")
	p.blockPromotion()
	p.announce()
	p.leader.Kill()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second) // the promise of recovery
	defer cancel()
	servertest.Check(t, c.Do(ctx, "k", noop))
	servertest.Check(t, held.Unlock())
}

func TestLatePromotionIsFollowedAndRenewalsAreRestored(t *testing.T) {
	p := newPlanned(t, redistest.Spec{})
	c := p.openFirst()
	held := p.tryLock(c, "held")
	p.blockPromotion()
	p.announce()
	servertest.Check(t, c.Do(waitContext(t), "pause", noop))
	p.DisconnectReplicas(p.old)
	servertest.Check(t, held.Extend(t.Context(), time.Hour))
	lost := p.tryLock(c, "lost")
	next := p.promoteByHand()
	testutil.Receive(t, "the end of the lease that was not replicated", lost.Context().Done())
	if left := next.Do("TTL", "held").(int64); left < 3000 {
		t.Errorf("the extended lock has %d s left on the new master, want about an hour", left)
	}
}

func TestClientThatHearsNoSentinelFollowsTheMaster(t *testing.T) {
	t.Parallel()
	g, file := redistest.StartGroup(t, redistest.Spec{}), filepath.Join(t.TempDir(), "password")
	servertest.Check(t, os.WriteFile(file, []byte("secret"), 0o600))
	for _, s := range g.Sentinels {
		s.Do("ACL", "SETUSER", "app", "on", ">secret", "+sentinel|get-master-addr-by-name")
	}
	c := openURL(t, g.URL()+"?timeout=3s&sentinel_user=app&sentinel_password_file="+file)
	held, err := c.Mutex("held", longTTL).TryLock(t.Context())
	servertest.Check(t, err)
	g.Servers[0].Do("WAIT", 2, 0)
	g.Servers[0].Kill()
	g.WaitFailover(g.Servers[0])
	servertest.Check(t, c.Do(waitContext(t), "k", noop))
	servertest.Check(t, held.Unlock())
}
