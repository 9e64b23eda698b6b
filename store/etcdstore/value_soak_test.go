//go:build soak

package etcdstore

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestAgeAfterElection(t *testing.T) {
	for name, fail := range map[string]func(*etcdtest.Ensemble){
		"follower killed": func(e *etcdtest.Ensemble) { e.Follower().Kill() },
		"leader killed":   func(e *etcdtest.Ensemble) { e.Leader().Kill() },
		"leader isolated": func(e *etcdtest.Ensemble) { e.Isolate(e.Leader()) },
		"all restarted": func(e *etcdtest.Ensemble) {
			for _, s := range e.Servers {
				s.Kill()
			}
			for _, s := range e.Servers {
				s.Restart()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := etcdtest.StartEnsemble(t, etcdtest.Options{Tick: 100 * time.Millisecond})
			s, written := openStore(t, startingAt(e, e.Leader())), time.Now()
			must(s.Put(t.Context(), put("a", 0, 1)))(t)
			// Every reply is checked, including those during the election.
			awaitAge := func(least, want time.Duration) {
				testutil.Eventually(t, "the value has aged", func() bool {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					v, err := s.Get(ctx, "a")
					if err == nil && (v.Version != 1 || v.Age < least || v.Age > time.Since(written)) {
						t.Fatalf("got version %d with the age %v after %v", v.Version, v.Age, time.Since(written))
					}
					return err == nil && v.Age >= want
				})
			}
			awaitAge(0, 5*time.Second)
			fail(e)
			awaitAge(4*time.Second, time.Since(written)+5*time.Second)
		})
	}
}

func TestRestartsCostNoRunPerPeriod(t *testing.T) {
	t.Parallel()
	const period = 10 * time.Second
	server := etcdtest.Start(t, etcdtest.Options{})
	job := newClient(t, openStore(t, server.URL(t))).Once("job", period, nil)
	runs := func() bool {
		return must(job.Do(t.Context(), func(context.Context, *holdfast.Lease) error { return nil }))(t)
	}
	wantEqual(t, "the first start runs", runs(), true)
	for range 2 {
		due := time.Now().Add(period)
		time.Sleep(period / 4)
		server.Kill()
		server.Restart()
		wantEqual(t, "a start within the period runs", runs(), false)
		time.Sleep(time.Until(due))
		wantEqual(t, "a start after the period runs", runs(), true)
	}
}

func TestManyValues(t *testing.T) {
	f, n := newFixture(t), valuePageSize+1
	name := func(i int) string { return time.Unix(int64(i), 0).UTC().Format("15/04/05") }
	check(t, forEach(t.Context(), n, testutil.Timeout, func(ctx context.Context, i int) error {
		return errorOf(f.s.Put(ctx, driver.Put{Name: name(i), Version: 1, Data: make([]byte, driver.MaxValueBytes), TTL: longTTL}))
	}))
	values := must(f.s.Values(t.Context()))(t)
	wantEqual(t, "values", len(values), n)
	for i, v := range values {
		wantEqual(t, "name", v.Name, name(i))
	}
}
