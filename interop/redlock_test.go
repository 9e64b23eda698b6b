package interop

import (
	"crypto/rand"
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// TestRedlock: clients that hold a lock on most of three servers share it with
// Holdfast, also when one of the servers is dead.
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
			our := ours("redlock", peer.parameters()+"&quarantine=off").Start(t, all)

			p.countTogether(our)
			p.holdOnMost(p.d, our)
			p.holdOnMost(our, p.d)
			servers[2].Kill()
			p.others = servers[1:2]
			p.holdOnMost(p.d, our)
			p.holdOnMost(our, p.d)
			p.countTogether(our)
		})
	}
}

// holdOnMost has one side hold the lock, extend it, pass it on, and lose it.
func (p pair) holdOnMost(holder, other *Driver) {
	p.Helper()
	p.waitFree()
	p.take(holder, long/3)
	p.refused(other)
	holder.Must(Request{Op: "extend", Name: p.name, TTL: endless})
	p.follow(holder, other, func(*redistest.Monitor) {})
	p.refused(holder)
	p.unlock(other, "waiter") // which fails unless most servers have it

	p.waitFree()
	p.take(holder, short)
	c := p.wait(other)
	holder.Freeze()
	p.got(other, c)
	p.late(holder)
	p.refused(holder)
	p.unlock(other, "waiter")
}

// countTogether has both sides add to a number that nothing but the lock guards.
func (p pair) countTogether(our *Driver) {
	p.Helper()
	const total = 100
	key := "counter:" + rand.Text()
	r := Request{Op: "count", Name: p.name, Key: key, TTL: long, Total: total, Threads: 3}
	c := p.d.Send(r)
	testutil.Eventually(p, "the peer counts", func() bool { return p.redis.Do("GET", key) != nil })
	ours, theirs := counted(our, our.Send(r)).Done, counted(p.d, c).Done
	p.Logf("%s counted %d times, Holdfast %d", p.peer.Name, theirs, ours)
	if n := p.redis.Do("GET", key); n != strconv.Itoa(total) || theirs+ours != total {
		p.Errorf("the number is %v after %d + %d increments, want %d", n, theirs, ours, total)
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
