//go:build soak

package etcdstore

import (
	"context"
	"errors"
	"testing"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

var sixSeconds = &holdfast.MutexOptions{TTL: 6 * time.Second}

// startingAt returns a URL of all members, with first at the front.
func startingAt(e *etcdtest.Ensemble, first *etcdtest.Server) string {
	url := "etcd://" + first.Addr()
	for _, s := range e.Servers {
		if s != first {
			url += "," + s.Addr()
		}
	}
	return url
}

func TestConformanceOnSecuredCluster(t *testing.T) {
	runConformance(t, etcdtest.StartEnsemble(t, etcdtest.Options{TLS: true, Password: "secret"}).URL)
}

func TestOneMemberFails(t *testing.T) {
	for name, fail := range map[string]func(*etcdtest.Ensemble, *etcdtest.Server){
		"killed":   func(_ *etcdtest.Ensemble, s *etcdtest.Server) { s.Kill() },
		"frozen":   func(_ *etcdtest.Ensemble, s *etcdtest.Server) { s.Freeze() },
		"isolated": (*etcdtest.Ensemble).Isolate,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, ctx := etcdtest.StartEnsemble(t, etcdtest.Options{}), t.Context()
			leader := e.Leader()
			holder, waiter := openClient(t, startingAt(e, leader)), openClient(t, startingAt(e, leader))
			check(t, waiter.Ping(ctx)) // Its first reply may be lost, and a client that has had none does not retry.
			raw := leader.Client(t)
			raw.SetEndpoints(e.Servers[0].Addr(), e.Servers[1].Addr(), e.Servers[2].Addr())
			borrowed := must(newClient(t, must(NewStore(raw, nil))(t)).Mutex("b", sixSeconds).Lock(ctx))(t)
			l := must(holder.Mutex("a", sixSeconds).Lock(ctx))(t)
			var token int64
			done := background(func() error {
				return waiter.Mutex("a", sixSeconds).Do(ctx, func(_ context.Context, l *holdfast.Lease) error {
					token = l.Token()
					return nil
				})
			})
			testutil.Eventually(t, "the waiter is queued", func() bool { return must(holder.Holder(ctx, "a"))(t).Waiters == 1 })
			fail(e, leader)
			time.Sleep(9 * time.Second)
			check(t, borrowed.Check())

			start := time.Now()
			check(t, l.Unlock())
			check(t, testutil.Receive(t, "the waiter", done))
			wantEqual(t, "the waiter's token", token, l.Token()+1)
			check(t, must(Open(ctx, startingAt(e, leader), nil))(t).Close(ctx))
			if d := time.Since(start); d > time.Second {
				t.Errorf("the hand-off and a new connection took %v", d)
			}
		})
	}
}

func TestClientLeavesTheSurvivorOfAnOutage(t *testing.T) {
	for name, fail := range map[string]func(*etcdtest.Ensemble, *etcdtest.Server){
		"frozen":   func(_ *etcdtest.Ensemble, s *etcdtest.Server) { s.Freeze() },
		"isolated": (*etcdtest.Ensemble).Isolate,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e, ctx := etcdtest.StartEnsemble(t, etcdtest.Options{}), t.Context()
			survivor, others := e.Servers[0], e.Servers[1:]
			s := openStore(t, startingAt(e, survivor))
			for _, other := range others {
				other.Kill()
			}
			// Each connection of the client falls back to the survivor.
			testutil.Eventually(t, "the survivor has no leader", func() bool {
				ctx, cancel := context.WithTimeout(ctx, time.Second)
				defer cancel()
				return errors.Is(s.Ping(ctx), rpctypes.ErrNoLeader)
			})
			for _, other := range others {
				other.Restart()
			}
			e.Wait()

			l := must(newClient(t, s).Mutex("a", sixSeconds).Lock(ctx))(t)
			fail(e, survivor)
			// Only a renewal after the fault can move the deadline this far.
			expiry := time.Now().Add(sixSeconds.TTL)
			testutil.Eventually(t, "the lease is renewed or lost", func() bool {
				return l.Deadline().After(expiry) || l.Check() != nil
			})
			check(t, l.Check())
			check(t, l.Unlock())
		})
	}
}

func TestB011IsolatedLeaderCannotRenew(t *testing.T) {
	e, ctx := etcdtest.StartEnsemble(t, etcdtest.Options{}), t.Context()
	leader, rival := e.Leader(), openClient(t, "etcd://"+e.Follower().Addr())
	check(t, rival.Ping(ctx))
	s := openStore(t, "etcd://"+leader.Addr())
	l := must(newClient(t, s).Mutex("a", sixSeconds).Lock(ctx))(t)
	h := acquire(t, s, request("b"))
	e.Isolate(leader)
	short, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	wantError(t, renew(short, s, h), driver.ErrUnavailable, "")
	next := must(rival.Mutex("a", sixSeconds).Lock(ctx))(t)
	wantError(t, context.Cause(l.Context()), holdfast.ErrLost, "")
	check(t, next.Unlock())
	wantError(t, s.Ping(ctx), driver.ErrUnavailable, "no leader")
}

func openClient(tb testing.TB, url string) *holdfast.Client {
	return newClient(tb, openStore(tb, url))
}
