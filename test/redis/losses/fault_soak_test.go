//go:build soak && unix

package losses

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// losing returns a trial in which the holders lose their locks by a fault. Whatever the site
// stores before the call of prepare survives that fault.
func losing(name string, deploy, prepare, fault func(*site)) trial {
	return trial{name, deploy, func(r *rig) {
		prepare(r.site)
		r.begin()
		fault(r.site)
		r.tryNow()
		r.wantLost()
	}}
}

func nothing(*site) {}

func snapshot(s *site) {
	s.use(s.client())
	s.master.Do("SAVE")
}

func TestCrashAdmitsNoSecondHolder(t *testing.T) {
	twice := func(between time.Duration) func(*rig) {
		return func(r *rig) {
			r.stopping += between
			snapshot(r.site)
			r.begin()
			r.crash()
			time.Sleep(between)
			r.crash()
			r.wantLost()
		}
	}
	runTrials(t, []trial{
		losing("snapshot", lone, snapshot, (*site).crash),
		losing("empty", lone, nothing, (*site).restartEmpty),
		losing("hung and replaced", proxied, nothing, func(s *site) {
			s.master.Freeze()
			time.Sleep(3 * time.Second)
			s.master = s.start()
			s.address.Redirect(s.master.Addr())
		}),
		{"again during the pause", lone, twice(pause / 2)},
		{"again after the pause", lone, twice(pause * 3 / 2)},
		{"snapshot with an expired hold and a waiter", lone, func(r *rig) {
			r.ttl = 9 * time.Second
			r.begin()
			for _, c := range r.contests {
				waiter := r.client()
				r.wg.Go(func() { r.enter(c, call{Client: waiter, name: c.name, wait: time.Minute}) })
				r.awaitWaiters(waiter, c.name, 1)
			}
			r.master.Do("SAVE")
			time.Sleep(r.ttl)
			r.crash()
			r.wantLost()
		}},
		{"snapshot without the renewals", lone, func(r *rig) {
			r.ttl = 12 * time.Second
			r.hold()
			r.master.Do("SAVE")
			expiry := time.Now().Add(r.ttl)
			r.challenge()
			r.awaitRenewal()
			r.awaitRenewal()
			r.crash()
			// The restored holds expire as the next renewal is due, so a lease may last or end.
			time.Sleep(time.Until(expiry) + time.Second)
			close(r.finish)
			r.wantNoOverlap()
		}},
	})
}

// The snapshot brings back holds that had ended. They expire while the real holder is stopping.
func TestRestoredHoldAdmitsNoSecondHolder(t *testing.T) {
	type restored struct {
		pair
		earlier []kind
	}
	inBothLayouts := []restored{
		{pair{"full-semaphore", permits(2), permits(2)}, []kind{permits(1), permits(2)}},
		{pair{"room-only-for-the-rival", permits(3), permits(1)}, []kind{permits(1)}},
		{pair{"mutex-under-mutex", mutex, mutex}, []kind{mutex}},
		{pair{"leader-under-leader", leader, leader}, []kind{leader}},
	}
	readWrite := []restored{
		{pair{"readers-under-mutex", mutex, reader}, []kind{reader, reader}},
		{pair{"readers-under-writer", writer, reader}, []kind{reader, reader}},
		{pair{"reader-under-reader", reader, writer}, []kind{reader}},
		{pair{"writer-under-reader", reader, writer}, []kind{writer}},
		{pair{"writer-under-writer", writer, reader}, []kind{writer}},
		{pair{"writer-under-mutex", mutex, mutex}, []kind{writer}},
		{pair{"mutex-under-reader", reader, writer}, []kind{mutex}},
		{pair{"mutex-under-downgraded", downgraded, mutex}, []kind{mutex}},
	}
	runTrials(t, []trial{{"crash", lone, func(r *rig) {
		r.ttl, r.stopping, r.pairs = 12*time.Second, 6*time.Second, nil
		r.freeAfter = r.ttl // The restored hold may have been extended in place of a stand-in.
		var unlocks []func() error
		for _, x := range slices.Concat(inBothLayouts, choose(r.stringLayout, nil, readWrite)) {
			r.pairs = append(r.pairs, x.pair)
			for _, k := range x.earlier {
				unlocks = append(unlocks, r.take(k, call{Client: r.client(), name: x.name, ttl: 5 * time.Second}).Unlock)
			}
		}
		r.master.Do("SAVE")
		for _, unlock := range unlocks {
			servertest.Check(r, unlock())
		}
		r.begin()
		r.crash()
		r.wantLost()
	}}})
}

func TestFailoverAdmitsNoSecondHolder(t *testing.T) {
	var trials []trial
	for _, x := range []struct {
		name                  string
		deploy, lag, failOver func(*site)
	}{
		{"sentinel", sentinel(1), func(s *site) { s.group.DisconnectReplicas(s.master) }, (*site).failOver},
		{"address", managed, func(s *site) { s.stream.DropReplies() }, (*site).promote},
		{"cluster", cluster, func(s *site) {
			s.standby.Do("CONFIG", "SET", "masterauth", "wrong")
			s.standby.Do("CLIENT", "KILL", "TYPE", "master")
		}, func(s *site) { s.standby.Do("CLUSTER", "FAILOVER", "TAKEOVER") }},
	} {
		lagLater := func(s *site) {
			s.use(s.client())
			s.awaitStandby()
			x.lag(s)
		}
		killed := func(s *site) { s.master.Kill(); x.failOver(s) }
		hung := func(s *site) {
			s.master.Freeze()
			time.Sleep(choose(s.cluster != nil, 8*time.Second, time.Second)) // Reloads of the slot map hang too.
			x.failOver(s)
		}
		trials = append(trials,
			losing(x.name+" killed", x.deploy, lagLater, killed),
			losing(x.name+" killed with all keys", x.deploy, x.lag, killed),
			losing(x.name+" hung", x.deploy, lagLater, hung),
			withOwnClients(losing(x.name+" killed under own clients", x.deploy, lagLater, killed)),
			withOwnClients(losing(x.name+" hung under own clients", x.deploy, lagLater, hung)))
	}
	// The clients' requests hang on the old master: a write of their record, and the given number of tries.
	hungUnder := func(name string, tries int) trial {
		return trial{name, managed, func(r *rig) {
			r.connect()
			r.awaitStandby()
			r.stream.DropReplies()
			r.holdIfGranted()
			r.challenge()
			r.master.Freeze()
			time.Sleep(choose(tries > 0, 0, 1500*time.Millisecond))
			for i := range tries * len(r.holders) {
				r.wg.Go(func() { _, _ = mutex(r.Context(), call{Client: r.holders[i/tries], name: fmt.Sprint("other", i)}) })
			}
			time.Sleep(100 * time.Millisecond)
			r.promote()
			r.wantLost()
		}}
	}
	trials = append(trials, hungUnder("hung under new holders", 0), hungUnder("hung under busy holders", 8))
	runTrials(t, trials)
}

func TestFlushAdmitsNoSecondHolder(t *testing.T) {
	runTrials(t, []trial{
		losing("FLUSHALL", lone, nothing, (*site).flush),
		losing("FLUSHDB", func(s *site) {
			lone(s)
			s.base += "/3"
			s.master.Do("ACL", "SETUSER", "app", "+select")
		}, nothing, func(s *site) { s.flushDB(3) }),
		losing("sentinel", sentinel(1), nothing, (*site).flush),
		losing("cluster", cluster, nothing, func(s *site) {
			for _, master := range s.cluster.Nodes[:3] {
				master.Do("FLUSHALL")
			}
		}),
		losing("one master of a cluster", cluster, nothing, (*site).flush),
		{"a master that has gained slots", cluster, func(r *rig) {
			r.begin()
			r.gainLifeSlot()
			time.Sleep(3 * time.Second)
			r.flush()
			r.tryNow()
			r.wantLost()
		}},
		{"under the reply to a busy client's grant", proxied, func(r *rig) {
			r.pairs = r.pairs[1:2]
			r.connect()
			p, c := r.pairs[0], r.holders[0]
			earlier := r.take(mutex, call{Client: c, name: "earlier"})
			time.Sleep(1500 * time.Millisecond)
			servertest.Check(r, earlier.Unlock())
			r.address.HoldReplies(r.key(p.name))
			r.wg.Go(func() {
				defer r.address.Resume()
				testutil.Eventually(r, "the lock is granted", func() bool { return r.master.Do("EXISTS", r.key(p.name)) == int64(1) })
				r.flush()
				r.wg.Go(func() {
					r.take(mutex, call{Client: r.open(r.url("redis://" + r.master.Addr())), name: "finds the flush"})
				})
				time.Sleep(200 * time.Millisecond)
			})
			r.holdIfGranted()
			r.challenge()
			r.wantLost()
		}},
	})
}

// gainLifeSlot gives the master the slot in which every client first looks for a life's record.
func (s *site) gainLifeSlot() {
	key := s.key("{hf:epoch}:life")
	slot, from, id := s.cluster.Slot(key), s.cluster.Master(key), s.master.Do("CLUSTER", "MYID")
	if from == s.master {
		s.Fatal("the master has the slot already")
	}
	from.Do("FLUSHALL")
	s.master.Do("CLUSTER", "SETSLOT", slot, "IMPORTING", from.Do("CLUSTER", "MYID"))
	s.master.Do("CLUSTER", "SETSLOT", slot, "NODE", id)
	for _, master := range s.cluster.Nodes[:3] {
		master.Do("CLUSTER", "SETSLOT", slot, "NODE", id)
	}
}

func (s *site) flushDB(n int) {
	s.master.Do("EVAL", "redis.call('SELECT', ARGV[1]) redis.call('FLUSHDB')", 0, n)
}

// The holders reach only the old master. Clients find the sentinels that their URL lacks, so the
// test stops those and promotes the replica in their place.
func TestHolderOfIsolatedMasterStopsInTime(t *testing.T) {
	const ttl, downAfter = 12 * time.Second, 5 * time.Second
	// before and after run around the cut, which separates the first replica from the master.
	isolated := func(name string, replicas int, silent bool, before, after func(*rig)) trial {
		return trial{name, sentinel(replicas), func(r *rig) {
			r.ttl, r.stopping, r.freeAfter = ttl, ttl/20, ttl
			r.replicate()
			before(r)
			r.awaitStandby()
			for _, sentinel := range r.group.Sentinels {
				choose(silent, sentinel.Freeze, sentinel.Kill)()
			}
			r.stream.DropRequests()
			r.stream.DropReplies()
			if !silent {
				r.stream.Refuse()
				r.stream.Reset()
			}
			after(r)
			time.Sleep(downAfter)
			r.standby.Do("REPLICAOF", "NO", "ONE")
			r.rivalURL = r.url("redis://" + r.standby.Addr())
			r.challenge()
			r.wantLost()
		}}
	}
	idle := func(*rig) {}
	beforeRenewal := func(r *rig) {
		r.hold()
		r.awaitRenewal()
		time.Sleep(ttl/3 - 500*time.Millisecond)
	}
	runTrials(t, []trial{
		isolated("connections reset", 1, false, (*rig).hold, idle),
		isolated("silent", 1, true, (*rig).hold, idle),
		isolated("silent before a renewal", 1, true, beforeRenewal, idle),
		isolated("silent before a grant", 1, true, (*rig).connect, (*rig).holdIfGranted),
		isolated("with one of two replicas", 2, true, (*rig).hold, idle),
	})
}

func TestOtherLibrariesRespectAStandIn(t *testing.T) {
	redisson, err := os.ReadFile("../cases/testdata/redisson_lock.lua")
	servertest.Check(t, err)
	runTrials(t, []trial{{"crash", lone, func(r *rig) {
		r.pairs = []pair{{name: "mutex", holder: mutex}}
		r.hold()
		c, key := r.contests[0], r.key(r.contests[0].name)
		try := func() bool {
			if r.stringLayout {
				return r.master.Do("SET", key, "peer", "NX", "PX", 30_000) == "OK"
			}
			return r.master.Do("EVAL", string(redisson), 1, key, 30_000, strings.Repeat("a", 36)+":1") == nil
		}
		time.Sleep(1500 * time.Millisecond)
		r.restartEmpty()
		time.Sleep(pause) // Other libraries know nothing of it.
		testutil.Eventually(r, "the other library gets the lock", try)
		c.update(func() { c.entered = time.Now() })
		r.wantLost()
	}}})
}
