package interop

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

// reaction is how long the tests give a waiter to acquire a lock that it must not get.
const reaction = 500 * time.Millisecond

// Each side excludes the other and wakes it, and waiters are served in order of arrival.
func TestQueueExcludesAndWakes(t *testing.T) {
	eachQueueSide(t, func(p queuePair, startHolder, startOther side) {
		holder, other := startHolder(endless), startOther(endless)
		p.hold(holder, endless)
		if other.Supports("trylock") {
			p.mustBeBusy(other)
			p.awaitLength(1)
		}
		// Each waiter is a process, because a Holdfast client has one place in the queue.
		order := []*Driver{other, startHolder(endless), startOther(endless)}
		var waiters []<-chan Reply
		for _, d := range order {
			waiters = append(waiters, p.enqueue(d, ""))
		}
		for i, next := range order {
			p.mustKeepWaiting(reaction, waiters[i:]...)
			p.unlock(holder, "")
			p.checkWoken(time.Now(), p.awaitAcquired(next, waiters[i]))
			holder = next
		}
		p.unlock(holder, "")
		p.awaitLength(0)
	})
}

// A live holder keeps the lock beyond its timeout. Once it is killed, the other side
// acquires the lock.
func TestQueueKilledHolder(t *testing.T) {
	eachQueueSide(t, func(p queuePair, startHolder, startOther side) {
		const timeout = 2 * shortTTL
		other, holder := startOther(endless), startHolder(timeout)
		p.hold(holder, timeout)
		c := p.enqueue(other, "")
		p.mustKeepWaiting(timeout*time.Millisecond+2*reaction, c)
		holder.Kill()
		p.checkWoken(time.Now().Add(timeout*time.Millisecond), p.awaitAcquired(other, c))
	})
}

// A waiter does not take the end of the waiter before it for a release.
func TestQueueKilledWaiter(t *testing.T) {
	eachQueueSide(t, func(p queuePair, startHolder, startOther side) {
		const timeout = 2 * shortTTL
		holder, other, victim := startHolder(endless), startOther(endless), startHolder(timeout)
		p.hold(holder, endless)
		victim.Send(Request{Op: "lock", Name: p.name, TTL: timeout, Wait: endless})
		p.awaitLength(2)
		c := p.enqueue(other, "")
		victim.Kill()
		p.awaitLength(2)
		p.mustKeepWaiting(reaction, c)
		p.unlock(holder, "")
		p.checkWoken(time.Now(), p.awaitAcquired(other, c))
	})
}

// Threads of a peer and of two Holdfast processes increment a counter in a file. No
// update is lost, no holds overlap, and no process starves.
func TestQueueCounter(t *testing.T) {
	eachQueuePeer(t, func(p queuePair) {
		counterMu.Lock()
		defer counterMu.Unlock()
		total, file := testutil.Rounds(p, 1000, 1000), filepath.Join(p.TempDir(), "counter")
		servertest.Check(p, os.WriteFile(file, []byte("0"), 0o600))
		drivers := []*Driver{p.theirs(endless), p.ours(endless), p.ours(endless)}
		// The lock is held until all are waiting, so that none can finish alone.
		const threads = 4
		p.hold(drivers[0], endless)
		var replies []<-chan Reply
		for i, d := range drivers {
			n := p.length(p.name)
			replies = append(replies, d.Send(Request{Op: "count", Thread: "count", Name: p.name, Key: file, TTL: endless, Total: total, Threads: threads}))
			if i == 0 {
				p.awaitLength(n + threads)
			}
			testutil.Eventually(p, "the process waits", func() bool { return p.length(p.name) > n })
		}
		p.unlock(drivers[0], "")
		var holds [][2]int64
		for i, d := range drivers {
			result := awaitCount(d, replies[i])
			p.Logf("%s: %d increments", d.Peer.Name, result.Done)
			if result.Done < total/100 {
				p.Errorf("%s got only %d of %d grants", d.Peer.Name, result.Done, total)
			}
			holds = append(holds, result.Holds...)
		}
		if text, err := os.ReadFile(file); string(text) != strconv.Itoa(len(holds)) {
			p.Errorf("the counter is %q (%v) after %d increments", text, err, len(holds))
		}
		p.checkDisjoint(holds)
		p.awaitLength(0)
	})
}

// The command reports a peer's hold. Only unlock --now ends it, and the peer's late
// release leaves the next holder alone.
func TestQueueCommand(t *testing.T) {
	eachQueuePeer(t, func(p queuePair) {
		const free, held, refused = 66, 75, 77
		theirs, ours := p.theirs(endless), p.ours(endless)
		p.command(free, "show", p.name)
		p.hold(theirs, endless)
		c := p.enqueue(ours, "")
		for _, args := range [][]string{{"show", "--json", p.name}, {"ls", "--json"}} {
			var got struct {
				Name, State string
				Foreign     bool
				Waiters     int
			}
			servertest.Check(p, json.Unmarshal([]byte(p.command(0, args...)), &got))
			if got.Name != p.name || got.State != "held" || !got.Foreign || got.Waiters != 1 {
				p.Errorf("%s reports %+v, want a foreign holder and one waiter", args[0], got)
			}
		}
		p.command(0, "show", p.name)
		p.command(held, "run", "--no-wait", p.name, "--", "true")

		if p.scheme == "etcd" { // its clients cannot be notified
			p.command(refused, "unlock", "--yes", p.name)
		} else {
			p.command(0, "unlock", "--yes", p.name)
		}
		if theirs.Supports("revoked") {
			testutil.Eventually(p, "the peer is notified", func() bool {
				return string(theirs.Must(Request{Op: "revoked", Name: p.name}).Value) == "true"
			})
		}
		p.mustKeepWaiting(reaction, c)

		p.command(0, "unlock", "--yes", "--now", p.name)
		p.checkWoken(time.Now(), p.awaitAcquired(ours, c))
		theirs.Call(Request{Op: "unlock", Name: p.name}) // only some peers report the loss
		p.command(held, "run", "--no-wait", p.name, "--", "true")
		p.unlock(ours, "")
		p.command(0, "run", "--no-wait", p.name, "--", "true")
	})
}

// Without a path in the URL, a name means the same to Holdfast and to etcd's clients.
func TestQueueEtcdNames(t *testing.T) {
	addr := etcdtest.Shared(t).Addr()
	p := queuePair{pair{T: t, peer: &Peer{Name: "concurrency.Mutex", Build: goDriver("etcdmutex")}}, queueStore{scheme: "etcd", addr: addr}}
	theirs, ours := p.theirs(endless), p.ours(endless)
	for _, p.name = range []string{"backup", "/my-lock/", "jobs/night", "订单 100%"} {
		for holder, other := range map[*Driver]*Driver{theirs: ours, ours: theirs} {
			p.mustAcquire(holder, endless)
			p.mustBeBusy(other)
			p.unlock(holder, "")
		}
	}
}

// A minimum hold binds etcd's clients. ZooKeeper's clients ignore its node, and still
// exclude each other.
func TestQueueMinimumHold(t *testing.T) {
	eachQueuePeer(t, func(p queuePair) {
		theirs := p.theirs(endless)
		p.command(0, "run", "--at-least", "1h", p.name, "--", "true")
		release := func() { p.command(0, "unlock", "--yes", "--now", p.name) }
		if p.scheme == "zookeeper" {
			p.hold(theirs, endless)
			release = func() { p.unlock(theirs, "") }
		}
		c := p.enqueue(theirs, "waiter")
		p.mustKeepWaiting(reaction, c)
		release()
		p.awaitAcquired(theirs, c)
	})
}

// ZooKeeper deletes an idle lock node that Holdfast created. A kazoo Lock that has been
// used does not create it again, so the guide advises a new Lock for each use.
func TestQueueKazooAfterIdleNode(t *testing.T) {
	server := zktest.Start(t, zktest.Options{JavaArgs: []string{"-Dznode.container.checkIntervalMs=100"}})
	p := queuePair{pair{T: t, peer: &Peer{Name: "kazoo", Build: pythonDriver("kazoo_lock.py")}, name: "a"}, zooKeeperStore(t, server)}
	theirs, ours, conn := p.theirs(endless), p.ours(endless), server.Client(t)
	p.mustAcquire(ours, endless)
	p.mustBeBusy(theirs)
	p.unlock(ours, "")
	testutil.Eventually(t, "the idle node is deleted", func() bool {
		exists, _, err := conn.Exists(p.prefix + p.name)
		return err == nil && !exists
	})
	if r := theirs.Call(Request{Op: "trylock", Name: p.name}); r.Error != "NoNodeError" {
		t.Errorf("the reused Lock returned %s %q, want NoNodeError", r.Value, r.Error)
	}
	p.awaitAcquired(theirs, p.startWaiter(theirs)) // another thread has a new Lock
}
