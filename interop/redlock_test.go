package interop

import (
	"crypto/rand"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// Redlock clients share a lock with Holdfast on three servers, even if one is down.
func TestRedlock(t *testing.T) {
	for _, peer := range peers {
		if !peer.Redlock {
			continue
		}
		t.Run(peer.testName(), func(t *testing.T) {
			t.Parallel()
			servers, addrs := make([]*redistest.Server, 3), make([]string, 3)
			for i := range servers {
				servers[i] = redistest.Start(t, redistest.Spec{})
				addrs[i] = servers[i].Addr()
			}
			all, name := strings.Join(addrs, ","), "n"+rand.Text()
			p := pair{t, servers[0], peer, peer.Start(t, all), name, name, servers[1:]}
			our := holdfastPeer("redlock", peer.parameters()+"&quarantine=off").Start(t, all)

			p.countTogether(our)
			p.checkRedlock(p.d, our)
			p.checkRedlock(our, p.d)
			servers[2].Kill()
			p.others = servers[1:2]
			p.checkRedlock(p.d, our)
			p.checkRedlock(our, p.d)
			p.countTogether(our)
		})
	}
}

// checkRedlock has holder acquire, extend and hand over the lock, and then lose it by
// expiry.
func (p pair) checkRedlock(holder, other *Driver) {
	p.Helper()
	p.waitFree()
	p.mustAcquire(holder, longTTL/3)
	p.mustBeBusy(other)
	holder.Must(Request{Op: "extend", Name: p.name, TTL: endless})
	p.handOver(holder, other, func(*redistest.Monitor) {})
	p.mustBeBusy(holder)
	p.unlock(other, "waiter") // fails unless a majority of servers has the lock

	p.waitFree()
	p.mustAcquire(holder, shortTTL)
	c := p.startWaiter(other)
	holder.Freeze()
	p.awaitAcquired(other, c)
	p.resumeStaleHolder(holder)
	p.mustBeBusy(holder)
	p.unlock(other, "waiter")
}

// countTogether has both sides increment a counter under the lock.
func (p pair) countTogether(our *Driver) {
	p.Helper()
	const total = 100
	key := "counter:" + rand.Text()
	r := Request{Op: "count", Name: p.name, Key: key, TTL: longTTL, Total: total, Threads: 3}
	c := p.d.Send(r)
	testutil.Eventually(p, "the peer counts", func() bool { return p.redis.Do("GET", key) != nil })
	ours, theirs := awaitCount(our, our.Send(r)).Done, awaitCount(p.d, c).Done
	p.Logf("%s counted %d times, Holdfast %d", p.peer.Name, theirs, ours)
	if n := p.redis.Do("GET", key); n != strconv.Itoa(total) || theirs+ours != total {
		p.Errorf("the counter is %v after %d + %d increments, want %d", n, theirs, ours, total)
	}
}

// waitFree waits until no live server has the lock. A release returns as soon as a
// majority has confirmed it.
func (p pair) waitFree() {
	p.Helper()
	for _, s := range append([]*redistest.Server{p.redis}, p.others...) {
		testutil.Eventually(p, "the lock is free on every server", func() bool { return s.Do("EXISTS", p.key) == int64(0) })
	}
}
