//go:build soak && unix

package losses

import (
	"errors"
	"net"
	"os/exec"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

func TestPlannedChangeKeepsLeasesAndTheQueue(t *testing.T) {
	planned := func(name string, deploy, change func(*site)) trial {
		return trial{name, deploy, func(r *rig) {
			const waiters = 4
			queue, first, order := r.name("queue"), r.client(), make(chan int, waiters)
			l := r.take(fair, call{Client: first, name: queue})
			for i := range waiters {
				c := r.client()
				r.wg.Go(func() {
					l, err := fair(r.Context(), call{Client: c, name: queue, wait: time.Minute})
					order <- i
					if err == nil {
						err = l.Unlock()
					}
					if err != nil && r.Context().Err() == nil {
						r.Errorf("waiter %d: %v", i, err)
					}
				})
				r.awaitWaiters(first, queue, i+1)
			}
			r.begin()
			change(r.site)
			servertest.Check(r, l.Unlock()) // during the pause, which must not reorder the queue
			for want := range waiters {
				if got := testutil.Receive(r, "the next waiter", order); got != want {
					r.Errorf("waiter %d got turn %d", got, want)
				}
			}
			r.wantKept()
		}}
	}
	runTrials(t, []trial{
		planned("restart", lone, (*site).restartCleanly),
		planned("SENTINEL FAILOVER", sentinel(1), func(s *site) {
			s.awaitSentinel()
			s.group.Failover()
		}),
		planned("failover script", sentinel(1), func(s *site) {
			testutil.NeedCommand(s, "redis-cli")
			script := exec.CommandContext(s.Context(), "sh", "../../../scripts/sentinel-failover.sh", s.awaitSentinel().Addr(), redistest.GroupName)
			if out, err := script.CombinedOutput(); err != nil {
				s.Fatalf("%v: %s", err, out)
			}
		}),
		planned("address", managed, func(s *site) {
			s.master.Do("CLIENT", "PAUSE", 60_000, "WRITE")
			s.awaitStandby()
			s.promote()
			host, port, _ := net.SplitHostPort(s.master.Addr())
			s.standby.Do("REPLICAOF", host, port)
			s.standby.Do("CLIENT", "UNPAUSE")
		}),
		planned("CLUSTER FAILOVER", cluster, func(s *site) {
			s.standby.Do("CLUSTER", "FAILOVER")
			testutil.Eventually(s, "the failover has ended", func() bool { return s.master.Do("ROLE").([]any)[0] == "slave" })
		}),
	})
}

func TestHungWitnessesEndNoLease(t *testing.T) {
	hung := func(name string, deploy func(*site), servers func(*site) []*redistest.Server) trial {
		return trial{name, deploy, func(r *rig) {
			r.ttl = 9 * time.Second
			r.veteran = true // A new client could not ask hung sentinels for the master.
			r.begin()
			for _, server := range servers(r.site) {
				server.Freeze()
			}
			time.Sleep(r.ttl + time.Second)
			r.wantKept()
		}}
	}
	replica := func(s *site) []*redistest.Server { return []*redistest.Server{s.standby} }
	sentinels := func(s *site) []*redistest.Server { return s.group.Sentinels }
	runTrials(t, []trial{
		hung("the only replica", sentinel(1), replica),
		hung("one of two replicas", sentinel(2), replica),
		hung("sentinels of one replica", sentinel(1), sentinels),
		hung("sentinels of two replicas", sentinel(2), sentinels),
		hung("replica behind an address", managed, replica),
	})
}

// revokeNow does what "holdfast unlock --now" does.
func (s *site) revokeNow(names ...string) {
	s.Helper()
	operator := s.open(s.url("redis://" + s.master.Addr()))
	for _, name := range names {
		holders, err := operator.HoldersOf(s.Context(), name)
		servertest.Check(s, err)
		if revoked, err := admin.Of(operator).RevokeAll(s.Context(), holders, &holdfast.RevokeOptions{Now: true}); err != nil || len(revoked) == 0 {
			s.Errorf("%s: revoked %d of %d holders: %v", name, len(revoked), len(holders), err)
		}
	}
}

// wantFree checks that each rival gets its lock at the first try.
func (r *rig) wantFree() {
	r.Helper()
	client := r.open(r.url("redis://" + r.master.Addr()))
	for _, c := range r.contests {
		l, err := c.rival(r.Context(), call{Client: client, name: c.name})
		if err == nil {
			err = l.Unlock()
		}
		if err != nil {
			r.Errorf("%s: %v", c.name, err)
		}
	}
}

func TestUnlockNowIsNeverUndone(t *testing.T) {
	revoke := func(r *rig) { r.revokeNow(r.names()...) }
	cut := func(r *rig) { r.address.Refuse(); r.address.Reset() }
	heal := func(r *rig) { r.address.Heal() }
	restart := func(r *rig) { r.restartCleanly() }
	// settle gives the holders the time to reconnect and to place their stand-ins.
	settle := func(*rig) { time.Sleep(pause) }
	flush := func(r *rig) {
		r.flush()
		r.use(r.client()) // The first client to notice tells the holders.
	}
	ended := (*rig).awaitLeasesEnded
	steps := func(name string, steps ...func(*rig)) trial {
		return trial{name, proxied, func(r *rig) {
			r.stopping = time.Hour
			r.hold()
			time.Sleep(1500 * time.Millisecond)
			for _, step := range steps {
				step(r)
			}
			r.awaitLeasesEnded()
			settle(r)
			r.wantFree()
			for _, c := range r.contests {
				if err := c.lease.Check(); !errors.Is(err, holdfast.ErrLost) && !errors.Is(err, holdfast.ErrRevoked) {
					r.Errorf("%s: the lease ended with %v", c.name, err)
				}
			}
		}}
	}
	runTrials(t, []trial{
		steps("alone", revoke),
		steps("after a restart", restart, settle, revoke),
		steps("before a restart", revoke, ended, restart),
		steps("while cut off", cut, revoke, heal),
		steps("while cut off after a restart", restart, settle, cut, revoke, heal),
		steps("while cut off across a restart", cut, restart, revoke, heal),
		steps("while cut off before a restart", cut, revoke, restart, heal),
		steps("before a flush", revoke, ended, flush),
		steps("of a stand-in", flush, ended, revoke),
		steps("of a stand-in before a flush", flush, ended, revoke, settle, flush),
	})
}
