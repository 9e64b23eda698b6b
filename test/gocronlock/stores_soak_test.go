//go:build soak

package gocronlock_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/go-co-op/gocron/v2"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/scheduler/gocronlock"
	"github.com/holdfast-go/holdfast/test/harness/stores"
	_ "github.com/holdfast-go/holdfast/test/harness/stores/register"
)

func TestRealStores(t *testing.T) {
	for _, s := range sample.Pick(t.Name(), 2, stores.All()) {
		t.Run(s.Name, func(t *testing.T) {
			url := s.Start(t).URL
			var atLeast time.Duration
			if s.Has(stores.Quorum) {
				atLeast = quorumAtLeast
			}
			checkStore(t, atLeast, func() (*holdfast.Client, error) { return holdfast.Open(t.Context(), url, nil) })
		})
	}
}

func TestConcurrencyLimitOnRealStores(t *testing.T) {
	const gap = 10 * time.Second
	for _, store := range stores.Without(stores.Quorum) {
		t.Run(store.Name, func(t *testing.T) {
			f, url := &fleet{T: t}, store.URL(t)
			t.Parallel() // All servers start first, so that their load delays no tick.
			var ran list[string]
			var schedulers []gocron.Scheduler
			for range 3 {
				locks, err := holdfast.Open(t.Context(), url, nil)
				f.check(err)
				defer locks.Close(t.Context())
				s := f.newScheduler(gocron.WithLimitConcurrentJobs(1, gocron.LimitModeWait))
				defer s.Shutdown()
				schedulers = append(schedulers, s)
				for _, name := range []string{"a", "b", "c"} {
					_, err := gocronlock.NewJobs(s, locks).Add(name, "*/10 * * * * *", &gocronlock.JobOptions{Logger: f.logger()},
						func(_ context.Context, r *holdfast.Run) error {
							ran.add(fmt.Sprint(name, r.Tick().Unix()))
							time.Sleep(1500 * time.Millisecond)
							return nil
						})
					f.check(err)
				}
			}
			time.Sleep(time.Until(time.Now().Add(time.Second).Truncate(gap).Add(gap - time.Second)))
			for _, s := range schedulers {
				s.Start()
			}
			time.Sleep(3 * gap)
			if got := slices.Sorted(slices.Values(ran.all())); len(got) != 9 || len(slices.Compact(got)) != 9 {
				t.Errorf("got the runs %q, want each of three jobs once for each of three ticks", ran.all())
			}
			f.wantErrors("log", &f.logged)
		})
	}
}
