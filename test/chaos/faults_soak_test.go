//go:build soak && unix

package chaos

import (
	"errors"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// A fault is a failure of a client, a server or the network.
type fault struct {
	name string
	// inject calls run.begin, causes the fault, checks that it took effect, and ends it.
	inject  func(*run)
	allowed exceptions

	ofClients bool // inject records its outages; any other fault counts as an outage of all clients
	long      bool // the clients also take longLocks
}

func (f fault) maxTTL() time.Duration {
	if f.long {
		return longTTL
	}
	return ttl
}

func (f fault) allowing(e exceptions) fault {
	f.allowed = e
	return f
}

var killHolder = fault{name: "kill-holder", ofClients: true, inject: func(r *run) {
	r.begin()
	r.killClient(r.holder)
	r.awaitTakeOver()
}}

var pauseHolder = fault{name: "pause-holder", ofClients: true, inject: func(r *run) {
	r.begin()
	thaw := r.pause(r.holder)
	r.awaitOutcome()
	thaw()
	r.awaitLoss()
}}

// The lock is handed to a paused waiter. That waiter learns of its grant only when the
// grant has expired and another client holds the lock.
var pauseWaiters = fault{name: "pause-waiters", ofClients: true, inject: func(r *run) {
	observer := r.Client(r.t, noPing)
	current := func() holdfast.Holder {
		h, err := observer.Holder(r.t.Context(), heldLock)
		if !errors.Is(err, holdfast.ErrNotHeld) {
			servertest.Check(r.t, err)
		}
		return h
	}
	r.stallHolder()
	waiters := slices.DeleteFunc(slices.Clone(r.clients), func(c *client) bool { return c == r.holder })
	r.await("the other clients wait", func() bool {
		if r.Tickets != nil {
			return r.Tickets(heldLock) >= len(waiters)
		}
		return current().Waiters >= len(waiters)
	})
	thaw := r.pause(waiters...)
	paused, running := now(), current().Owner
	r.resume()
	r.await("a paused client is granted the lock", func() bool {
		owner := current().Owner
		return owner != "" && owner != running
	})
	r.begin()
	r.outage = r.began - paused
	thaw()
	r.awaitRenewal()
}}

// A client is paused while it waits for the locks with a long TTL, which are then released.
var pauseQueue = fault{name: "pause-queue", ofClients: true, long: true, inject: func(r *run) {
	holder, waiter := r.clients[0], r.clients[1]
	release := r.keepLongLocks(holder)
	time.Sleep(leadTime)
	thaw := r.pause(waiter)
	time.Sleep(releaseDelay)
	release()
	time.Sleep(calmTime)
	if r.kv {
		time.Sleep(longTTL + 4*time.Second - calmTime) // past the limit for such tickets
	}
	thaw()
	r.begin()
	r.awaitRenewal()
}}

// The traffic arrives when the partition ends, as it does when TCP retransmits it.
var isolateHolder = fault{name: "isolate-holder", ofClients: true, inject: func(r *run) {
	r.begin()
	defer r.beginOutage(r.holder, true)()
	for _, link := range r.holder.links {
		link.HoldRequests()
		link.HoldReplies()
		defer link.Resume()
	}
	r.awaitLoss()
	r.awaitOutcome()
}}

var restart = fault{name: "restart", inject: func(r *run) {
	r.begin()
	r.kill(r.Servers...)
	r.restart(r.Servers...)
}}

var restartEmpty = fault{name: "restart-empty", inject: func(r *run) {
	r.begin()
	r.kill(r.Servers...)
	for _, s := range r.Servers {
		s.(interface{ Wipe() }).Wipe()
	}
	r.restart(r.Servers...)
	r.awaitLoss()
}}

var freeze = fault{name: "freeze", inject: func(r *run) {
	r.begin()
	for _, s := range r.Servers {
		s.Freeze()
	}
	time.Sleep(ttl)
	r.awaitLoss()
	for _, s := range r.Servers {
		s.Thaw()
	}
	r.awaitServers()
}}

var failover = fault{name: "failover", inject: func(r *run) {
	r.beginUnreplicated()
	r.kill(r.replication.Primary)
	r.redirect(r.replication.Promote(), r.clients...)
	r.awaitLoss()
}}

var splitBrain = fault{name: "split-brain", inject: func(r *run) {
	r.beginUnreplicated()
	next := r.replication.Promote()
	for _, c := range r.clients {
		if c != r.holder {
			r.redirect(next, c)
		}
	}
	r.awaitTakeOver()
	if !r.replication.StillPrimary() {
		r.t.Fatal("the old primary was demoted before the new one granted the lock")
	}
	r.kill(r.replication.Primary)
	r.redirect(next, r.holder)
	r.awaitLoss()
}}

// beginWithAllVotes is like begin, but waits until every server of a quorum has the holder's
// lock. A contended lock may be granted by a bare majority, and its first renewal adds the rest.
func (r *run) beginWithAllVotes() {
	r.begin()
	observer := r.Client(r.t, noPing)
	r.await("every server has the lock", func() bool {
		h, err := observer.Holder(r.t.Context(), heldLock)
		servertest.Check(r.t, err)
		return strings.Count(h.Votes, ",") == len(r.Servers)-1
	})
	r.began = now()
}

var killMinority = fault{name: "kill-minority", inject: func(r *run) {
	r.beginWithAllVotes()
	r.kill(r.Servers[:len(r.Servers)/2]...)
	r.awaitRenewal()
}}

// Each client reaches another majority.
var partition = fault{name: "partition", inject: func(r *run) {
	r.beginWithAllVotes()
	for i, c := range r.clients {
		link := c.links[r.Servers[i]]
		link.HoldRequests()
		link.HoldReplies()
		defer link.Resume()
		link.ClearHistory()
		link.WaitRequest(r.t, "")
	}
	r.awaitRenewal()
}}

var killLeader = fault{name: "kill-leader", inject: func(r *run) {
	r.begin()
	leader := r.Ensemble.Leader()
	leader.Kill() // its address may belong to a proxy, which goes on listening
	r.awaitLeader()
	if r.Ensemble.Leader() == leader {
		r.t.Fatalf("the leader at %s survived", leader.Addr())
	}
	r.awaitOutcome()
	r.restart(leader)
}}

var isolateLeader = fault{name: "isolate-leader", inject: func(r *run) { r.isolate(r.Ensemble.Leader()) }}

// This is isolateLeader for clients that find the leader themselves. The old leader takes their
// writes until it notices, and later rolls them back.
var isolatePrimary = fault{name: isolateLeader.name, inject: func(r *run) {
	r.begin()
	r.Ensemble.Isolate(r.Ensemble.Leader())
	r.awaitLeader()
	r.awaitOutcome()
	r.Ensemble.Heal()
	r.awaitServers()
}}

var isolateFollower = fault{name: "isolate-follower", inject: func(r *run) { r.isolate(r.Ensemble.Follower()) }}

func (r *run) killClient(c *client) {
	r.beginOutage(c, false)
	c.Kill()
	r.clients = slices.DeleteFunc(r.clients, func(other *client) bool { return other == c })
}

func (r *run) pause(clients ...*client) (thaw func()) {
	defer r.BlockWrites(r.t)()
	var ends []func()
	for _, c := range clients {
		ends = append(ends, r.beginOutage(c, false))
		if c.pauses++; c.pauses == 1 {
			servertest.Check(r.t, c.Freeze())
			_, err := syscall.Wait4(c.Pid(), nil, syscall.WUNTRACED, nil)
			servertest.Check(r.t, err)
		}
	}
	return func() {
		for i, c := range clients {
			if c.pauses--; c.pauses == 0 && c.Running() {
				servertest.Check(r.t, c.Thaw())
			}
			ends[i]()
		}
	}
}

func (r *run) kill(servers ...stores.Server) {
	for _, s := range servers {
		s.Kill()
		if servertest.Listening(s.Addr()) == nil {
			r.t.Fatalf("the server at %s survived", s.Addr())
		}
	}
}

func (r *run) restart(servers ...stores.Server) {
	for _, s := range servers {
		s.Restart()
	}
	r.awaitServers()
}

// awaitLeader logs the servers' share of the recovery time.
func (r *run) awaitLeader() {
	r.Ensemble.Leader()
	r.t.Logf("the other servers have a leader within %v", now()-r.began)
}

func (r *run) awaitServers() {
	if r.Ensemble != nil {
		r.Ensemble.Wait()
	}
}

// beginUnreplicated is like begin, but the replicas lack the last TTL of grants. The
// holds that they do have are then over, so a new primary can grant at once.
func (r *run) beginUnreplicated() {
	r.useIdleLock()
	r.replication = r.Replicate()
	r.replication.Stop()
	time.Sleep(ttl)
	r.begin()
	if !r.replication.LacksHolder(heldLock) {
		r.t.Fatal("the holder's grant was replicated")
	}
}

// redirect moves the primary's address to next, for the given clients and new ones.
func (r *run) redirect(next stores.Server, clients ...*client) {
	if len(r.Servers) == 0 {
		return // the clients find the new primary themselves
	}
	r.URL, r.Servers = servertest.WithAddr(r.t, r.URL, next.Addr()), []stores.Server{next}
	for _, c := range clients {
		link := c.links[r.replication.Primary]
		link.Redirect(next.Addr())
		link.Reset()
	}
}

// isolate cuts s off from its peers while all clients are connected to it.
func (r *run) isolate(s stores.Server) {
	r.moveClients(s)
	probe := r.At(r.t, s).Client(r.t, noPing).Mutex("probe", &holdfast.MutexOptions{TTL: ttl})
	lease, err := probe.TryLock(r.t.Context())
	servertest.Check(r.t, err)
	servertest.Check(r.t, lease.Unlock())

	r.begin()
	r.Ensemble.Isolate(s)
	if _, err := probe.TryLock(r.t.Context()); !errors.Is(err, holdfast.ErrUnavailable) {
		r.t.Fatalf("TryLock on the isolated server returned %v, want ErrUnavailable", err)
	}
	r.awaitLeader()
	r.awaitOutcome()
	r.Ensemble.Heal()
	r.awaitServers()
}

// moveClients refuses connections to the other servers until all clients use s.
func (r *run) moveClients(s stores.Server) {
	for _, c := range r.clients {
		for other, link := range c.links {
			if other != s {
				link.Refuse()
				link.Reset()
				defer link.Accept()
			}
		}
	}
	r.awaitEveryClient()
}
