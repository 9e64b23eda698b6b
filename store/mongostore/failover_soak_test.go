//go:build soak

package mongostore

import (
	"context"
	"errors"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

// The set has MongoDB's default timeouts, and the held lock the TTL that the docs advise.
func TestFailoverKeepsALeaseAndTokensGrow(t *testing.T) {
	t.Parallel()
	e := mongotest.StartEnsemble(t, mongotest.Options{Election: 10 * time.Second})
	url := e.URL(t) + "&w=1&readPreference=secondary"
	held, err := open(t, url).Mutex("held", &holdfast.MutexOptions{TTL: 45 * time.Second}).Lock(t.Context())
	servertest.Check(t, err)
	var wg sync.WaitGroup
	defer wg.Wait()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	var grants, token atomic.Int64
	for range 3 {
		m := open(t, url).Mutex("busy", &holdfast.MutexOptions{TTL: 5 * time.Second})
		wg.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(20 * time.Millisecond) {
				if lease, err := m.Lock(ctx); err == nil {
					if last := token.Swap(lease.Token()); last >= lease.Token() {
						t.Errorf("token %d came after %d", lease.Token(), last)
					}
					grants.Add(1)
					_ = lease.Unlock() // fails during an election
				}
			}
		})
	}
	rival := open(t, url).Mutex("held", nil)
	for _, fault := range [][2]func(*mongotest.Server){
		{(*mongotest.Server).Kill, (*mongotest.Server).Restart},
		{e.Isolate, func(*mongotest.Server) { e.Heal() }},
		{(*mongotest.Server).Freeze, (*mongotest.Server).Thaw},
	} {
		former := e.Leader()
		fault[0](former)
		before, deadline, began := grants.Load(), held.Deadline(), time.Now()
		testutil.Eventually(t, "grants continue", func() bool { return grants.Load() > before+20 })
		testutil.Eventually(t, "the lease is renewed or lost", func() bool { return held.Deadline().Sub(deadline) > time.Second || held.Check() != nil })
		t.Logf("the failover took %v", time.Since(began))
		servertest.Check(t, held.Check())
		wantError(t, errorOf(rival.TryLock(ctx)), holdfast.ErrHeld, "")
		fault[1](former)
		e.Wait()
	}
	servertest.Check(t, held.Unlock())
	next, err := rival.TryLock(ctx)
	servertest.Check(t, err)
	defer next.Unlock()
	if next.Token() <= held.Token() {
		t.Errorf("token %d came after %d", next.Token(), held.Token())
	}
}

func TestDeposedPrimaryAnswersNothing(t *testing.T) {
	t.Parallel()
	e := mongotest.StartEnsemble(t, mongotest.Options{Election: 20 * time.Second})
	former, next := e.Leader(), e.Follower()
	url := former.URL(t)
	stale, current := openBackend(t, url), openBackend(t, strings.Replace(url, former.Addr(), next.Addr(), 1))
	servertest.Check(t, errorOf(create(t.Context(), stale, "watched")))
	wantError(t, errorOf(current.Get(t.Context(), "k")), driver.ErrTemporary, "not the primary")
	watching, ended := make(chan struct{}), make(chan error, 1)
	go func() { ended <- stale.Watch(t.Context(), "watched", func(kvstore.Item) { close(watching) }) }()
	testutil.Receive(t, "the first item", watching)

	e.Isolate(former)
	admin := next.Client(t).Database("admin")
	testutil.Eventually(t, "a second primary accepts a write", func() bool {
		_ = admin.RunCommand(t.Context(), bson.M{"replSetStepUp": 1}) // fails until it has caught up
		err := errorOf(create(t.Context(), current, "missed"))
		return err == nil || errors.Is(err, kvstore.ErrConflict)
	})
	wantError(t, errorOf(create(t.Context(), stale, "undone")), driver.ErrUnknown, "")
	for _, key := range []string{"missed", "undone"} {
		if item, err := stale.Get(t.Context(), key); err == nil {
			t.Errorf("the deposed primary returned %+v", item)
		}
	}
	wantError(t, testutil.Receive(t, "the end of the watch", ended), errWatchEnded, "")
}

func TestFirstReadAfterACrashHasTheLastWrite(t *testing.T) {
	t.Parallel()
	for _, standalone := range []bool{false, true} {
		s := mongotest.Start(t, mongotest.Options{Standalone: standalone})
		b := openBackend(t, s.URL(t))
		servertest.Check(t, errorOf(b.Get(t.Context(), "k")))
		want, err := create(t.Context(), b, "k")
		servertest.Check(t, err)
		s.Kill()
		var got kvstore.Item
		var wg sync.WaitGroup
		wg.Go(func() {
			testutil.Poll(func() bool {
				got, err = b.Get(t.Context(), "k")
				return err == nil
			})
		})
		s.Restart()
		if wg.Wait(); got.Version != want.Version {
			t.Errorf("Get = %+v, %v; want %+v", got, err, want)
		}
	}
}
