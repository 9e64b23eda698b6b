//go:build soak

package zkstore

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

// race waits until rival has the lock, and returns how long before that the lease ended.
func race(lease *holdfast.Lease, rival client) (lead time.Duration, err error) {
	next, err := rival.mutex(lease.Name()).Lock(rival.tb.Context())
	if err != nil {
		return 0, err
	}
	lead = time.Since(lease.Deadline())
	if lease.Check() == nil || lead < lease.Margin() || next.Token() <= lease.Token() {
		err = fmt.Errorf("token %d was granted %v after the deadline of token %d, whose margin is %v", next.Token(), lead, lease.Token(), lease.Margin())
	}
	return lead, cmp.Or(err, next.Unlock())
}

// The session has the shortest allowed timeout, two ticks, and the holder renews all the
// time, so that its deadline is as late as the store permits.
func TestFollowerCutOffFromLeader(t *testing.T) {
	const rounds, tick = 20, 500 * time.Millisecond
	e := zktest.StartEnsemble(t, zktest.Options{Tick: tick})
	url := e.URL(t)
	for _, i := range sample.PickBelow(t.Name(), 4, rounds) {
		t.Run(strconv.Itoa(i+1), func(t *testing.T) {
			e.Wait()
			follower := e.Follower()
			holder := openClient(t, servertest.WithAddr(t, url, follower.Addr())+"?session_timeout=1s")
			rival := openClient(t, servertest.WithAddr(t, url, e.Leader().Addr()))
			lease := holder.lock(t.Name())
			defer start(t, func() error {
				for lease.Check() == nil {
					_ = lease.Extend(t.Context(), time.Until(lease.Deadline())+time.Millisecond)
					time.Sleep(5 * time.Millisecond)
				}
				return nil
			})()
			time.Sleep(tick + tick*time.Duration(i)/rounds)
			check(t, lease.Check())
			e.Isolate(follower)
			defer e.Heal()
			lead, err := race(lease, rival)
			check(t, err)
			t.Logf("the lease ended %v before the next grant", lead)
		})
	}
}

func TestEnsemble(t *testing.T) {
	t.Parallel()
	e := zktest.StartEnsemble(t, zktest.Options{Settings: []string{"syncLimit=25"}})
	t.Run("conformance", func(t *testing.T) { conform(t, e.URL) })
	wantFinding(t, openStore(t, e.URL(t)), "ensemble", driver.Fine)

	// survives checks that a lease outlasts a fault of the server that it was granted by.
	survives := func(t *testing.T, server *zktest.Server, session time.Duration, fault func()) {
		s, addr := openStore(t, e.URL(t)), server.Addr()
		i := slices.Index(s.servers, addr)
		s.servers[0], s.servers[i], s.sessionTimeout = addr, s.servers[0], session
		c, err := holdfast.New(s, nil)
		check(t, err)
		defer c.Close(t.Context())
		check(t, c.Mutex("k", nil).Do(t.Context(), func(ctx context.Context, lease *holdfast.Lease) error {
			time.Sleep(4 * time.Second)
			fault()
			before := lease.Deadline()
			testutil.Eventually(t, "the lease is renewed or lost", func() bool {
				return ctx.Err() != nil || current(s).Addr != addr && lease.Deadline().Sub(before) > time.Second
			})
			return nil
		}))
	}
	t.Run("leader killed", func(t *testing.T) {
		leader := e.Leader()
		defer leader.Restart()
		survives(t, leader, defaultSessionTimeout, leader.Kill)
	})
	e.Wait()
	t.Run("follower frozen", func(t *testing.T) {
		follower := e.Follower()
		defer follower.Thaw()
		survives(t, follower, 8*time.Second, follower.Freeze)
	})
	e.Wait()
	t.Run("no stale inspection", func(t *testing.T) {
		follower := e.Follower()
		s := openStore(t, servertest.WithAddr(t, e.URL(t), follower.Addr()))
		grant(t, s, request("k"))
		put(t, s, "k", 1, 0)
		e.Isolate(follower)
		read := start(t, func() error { return errOf(s.Get(t.Context(), "k")) })
		wantError(t, errOf(s.Inspect(t.Context(), "k")), driver.ErrUnknown, "")
		wantError(t, read(), driver.ErrUnknown, "")
		wantError(t, s.Ping(t.Context()), driver.ErrUnavailable, "quorum")
	})
}
