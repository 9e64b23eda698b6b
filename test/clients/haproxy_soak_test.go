//go:build soak && linux

package clients

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestDocumentedProxyAvoidsAnOldMasterThatReturns(t *testing.T) {
	t.Parallel()
	sideBySide(t, map[string]setup{
		// Without min-replicas-to-write, only the proxy keeps the old master from granting locks.
		"defaults":        {downAfter: 5 * time.Second},
		"down after 5 s":  {downAfter: 5 * time.Second, advised: true},
		"down after 10 s": {downAfter: 10 * time.Second, advised: true},
		"down after 30 s": {downAfter: 30 * time.Second, advised: true},
	}, func(t *testing.T, c setup) {
		d := deploy(t, c)
		if n, lost := d.secondHolders(d.startProxy()); n > 0 || lost != nil {
			t.Errorf("%d second holders; the first one's loss: %v", n, lost)
		}
		d.checkStartOfProxy()
	})
}

// This is the control for the test above.
func TestProxyThatChecksOnlyTheRoleIsCaught(t *testing.T) {
	t.Parallel()
	d := deploy(t, setup{downAfter: 5 * time.Second})
	if n, _ := d.secondHolders(redistest.StartHAProxy(t, d.group.Servers...)); n == 0 {
		t.Error("want a second holder")
	}
}

func TestDocumentedProxyDisconnectsAnIsolatedMaster(t *testing.T) {
	t.Parallel()
	d := deploy(t, setup{downAfter: 5 * time.Second})
	proxy, old := d.startProxy(), awaitSettled(t, d.group)
	connected := commandSite(t, d.proxyURL(proxy)).client()
	lease, err := connected.Mutex("first", nil).Lock(t.Context())
	servertest.Check(t, err)
	servertest.Check(t, lease.Unlock())

	d.group.Partition(old)
	master := d.awaitReplacement(old)
	d.awaitProxy(proxy, master)
	lease, err = connected.Mutex("second", nil).Lock(t.Context())
	servertest.Check(t, err)
	defer lease.Unlock()
	if info(old, "role") != "master" || master.Do("EXISTS", "second") != int64(1) {
		t.Error("want a lock on the new master while the old one is still a master")
	}
}

func TestDocumentedProxyUsesOnlyTheDocumentedPermissions(t *testing.T) {
	t.Parallel()
	needRedis(t, 6, 2)
	d := deploy(t, setup{})
	d.addDocumentedUser("examples/haproxy/README.md", "haproxy")
	proxy := d.launchProxy("option tcp-check", `option tcp-check
  tcp-check send "AUTH limited secret\r\n"
  tcp-check expect string +OK`)
	time.Sleep(5 * time.Second) // A server counts as up until its checks have timed out.
	d.awaitProxy(proxy, d.group.Master())
}

// checkStartOfProxy connects while a new proxy still counts all servers as up.
func (d *deployment) checkStartOfProxy() {
	master, proxy, connections := d.group.Master(), d.launchProxy(), 0
	testutil.Eventually(d, "the new proxy has accepted ten connections", func() bool {
		switch reached := serverBehind(d, proxy); reached {
		case master.Addr():
			connections++
		case "":
		default:
			d.Fatalf("the new proxy leads to %s, but the master is %s", reached, master.Addr())
		}
		return connections == 10
	})
}

// secondHolders holds a replicated lock while the master crashes and returns, and counts the new
// clients that then get it too. It also returns the cause if the first lease has ended.
func (d *deployment) secondHolders(proxy string) (n int, lost error) {
	awaitSettled(d, d.group)
	url := d.proxyURL(proxy)
	lease, err := commandSite(d.T, url).client().Mutex("held", &holdfast.MutexOptions{TTL: 5 * time.Minute}).Lock(d.Context())
	servertest.Check(d, err)
	defer lease.Unlock()
	d.group.WaitReady()
	d.group.Partition(d.crashAndReturn(proxy)) // The clients must not race with its demotion.
	n = countGrants(d, url, "held")
	return n, context.Cause(lease.Context())
}

// crashAndReturn kills the master, and starts it again as an empty master when it has been replaced.
func (d *deployment) crashAndReturn(proxy string) (old *redistest.Server) {
	old = d.group.Servers[0]
	old.Wipe()
	master := d.awaitReplacement(old)
	d.awaitProxy(proxy, master)
	eventually(d, "the new master has a replica", func() bool { return strings.Contains(info(master, "slave0"), "state=online") })
	old.Restart()
	return old
}

// awaitReplacement waits until the sentinels have replaced a master by themselves.
func (d *deployment) awaitReplacement(old *redistest.Server) *redistest.Server {
	// A split vote is repeated after twice this time, which is six minutes by default.
	for _, s := range d.group.Sentinels {
		s.Do("SENTINEL", "SET", redistest.GroupName, "failover-timeout", 10000)
	}
	return d.awaitSuccessor(old)
}

// countGrants lets new clients try a name until twenty have been answered.
func countGrants(tb testing.TB, url, name string) (granted int) {
	answered := 0
	eventually(tb, "twenty clients have been answered", func() bool {
		locks, err := holdfast.Open(tb.Context(), url, nil)
		if err != nil {
			return false
		}
		defer locks.Close(tb.Context())
		lease, err := locks.Mutex(name, nil).TryLock(tb.Context())
		if err == nil {
			granted++
			_ = lease.Unlock()
		}
		if err == nil || errors.Is(err, holdfast.ErrHeld) {
			answered++
		}
		return answered == 20
	})
	return granted
}
