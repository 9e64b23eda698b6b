package promises

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestLeaderIsNamedAfterErasure(t *testing.T) {
	eachStore(t, waiting, func(s *site) {
		s.Store.Need(s, stores.Erasure)
		if s.Store.Has(stores.Quorum) { // The quarantine follows from this limit.
			s.Deployment = s.WithParam("max_ttl=" + defaultTTL.String())
		}
		leaderIsNamedAfter(s, s.erase)
	})
}

// The tokens of these stores start again, which they do not if only the data is deleted.
func TestLeaderIsNamedAfterTokensStartAgain(t *testing.T) {
	run := func(t *testing.T, store stores.Store) {
		trial := store.Prepare(t, stores.EmptyRestart)
		s := newSite(t, trial.Deployment)
		c := s.client()
		for range 2000 { // Failing campaigns use up tokens too, and must not catch up.
			servertest.Check(t, kind{name: "leader", mode: mutex}.hold(t.Context(), c, 0))
		}
		if before, after := leaderIsNamedAfter(s, trial.Inject); after >= before {
			t.Errorf("the leader's token went from %d to %d, want a smaller one", before, after)
		}
	}
	for _, store := range append(stores.Virtual(), stores.Topologies()...) {
		switch {
		case store.Name == "memory":
			t.Run(store.Name, func(t *testing.T) { synctest.Test(t, func(t *testing.T) { run(t, store) }) })
		case testutil.Soak && (store.Name == "zookeeper" || store.Name == "etcd"):
			t.Run(store.Name, func(t *testing.T) { run(t, store) })
		}
	}
}

// leaderIsNamedAfter loses the data under a leader and a waiting candidate, and returns the tokens
// of that leader and the next.
func leaderIsNamedAfter(s *site, lose func()) (before, after int64) {
	const limit = 35 * time.Second
	ctx, stop := context.WithCancel(s.within(5 * time.Minute))
	var candidates sync.WaitGroup
	defer candidates.Wait()
	defer stop()

	holder, observer := s.client(), s.client().Election("leader", nil)
	type term struct {
		*holdfast.Lease
		value string
	}
	var latest atomic.Pointer[term]
	for i := range 2 {
		election, value := s.client().Election("leader", nil), fmt.Sprint("candidate ", i)
		candidates.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(time.Second) {
				_ = election.Do(ctx, value, func(ctx context.Context, l *holdfast.Lease) error {
					latest.Store(&term{l, value})
					<-ctx.Done()
					return nil
				})
			}
		})
	}
	testutil.Eventually(s, "a candidate leads", func() bool { return latest.Load() != nil })
	first := latest.Load()

	// The waiter for a plain mutex shows when the quarantine or the staying out has ended.
	held, err := holder.Mutex("plain", nil).Lock(ctx)
	servertest.Check(s, err)
	defer held.Unlock()
	plain, entered := s.client().Mutex("plain", &holdfast.MutexOptions{Patience: -1}), make(chan error, 1)
	candidates.Go(func() { entered <- plain.Do(ctx, func(context.Context, *holdfast.Lease) error { return nil }) })
	time.Sleep(5 * time.Second)
	lose()
	servertest.Check(s, <-entered)

	for open := time.Now(); ; time.Sleep(time.Second) {
		now := latest.Load()
		named, err := observer.Leader(ctx)
		if first.Check() != nil && now.Check() == nil && named.Value == now.value && named.Token == now.Token() {
			return first.Token(), now.Token()
		}
		if time.Since(open) > limit {
			s.Fatalf("after %v, Leader returned %+v, %v; the latest term is that of %s, and its Check returned %v", limit, named, err, now.value, now.Check())
		}
	}
}
