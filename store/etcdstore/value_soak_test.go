//go:build soak

package etcdstore

import (
	"context"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
)

func TestAgeAfterElection(t *testing.T) {
	for name, c := range map[string]struct {
		fail   func(*etcdtest.Ensemble)
		resets bool
	}{
		"follower killed": {func(e *etcdtest.Ensemble) { e.Follower().Kill() }, false},
		"leader killed":   {func(e *etcdtest.Ensemble) { e.Leader().Kill() }, true},
		"leader isolated": {func(e *etcdtest.Ensemble) { e.Isolate(e.Leader()) }, true},
		"all restarted": {func(e *etcdtest.Ensemble) {
			for _, s := range e.Servers {
				s.Kill()
			}
			for _, s := range e.Servers {
				s.Restart()
			}
		}, true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			e := etcdtest.StartEnsemble(t, etcdtest.Options{Tick: 100 * time.Millisecond})
			s, written := openStore(t, startingAt(e, e.Leader())), time.Now()
			must(s.Put(t.Context(), put("a", 0, 1)))(t)
			// Every reply is checked, including those during the election.
			ageWhen := func(what string, done func(time.Duration) bool) (age time.Duration) {
				testutil.Eventually(t, what, func() bool {
					ctx, cancel := context.WithTimeout(t.Context(), time.Second)
					defer cancel()
					v, err := s.Get(ctx, "a")
					if age = v.Age; err == nil && (v.Version != 1 || age > time.Since(written)) {
						t.Fatalf("got version %d with the age %v after %v", v.Version, age, time.Since(written))
					}
					return err == nil && done(age)
				})
				return age
			}
			before := ageWhen("the value has aged", func(age time.Duration) bool { return age >= 5*time.Second })
			c.fail(e)
			after := ageWhen("the election is over", func(age time.Duration) bool { return (age < before) == c.resets })
			ageWhen("the value ages again", func(age time.Duration) bool { return age > after })
		})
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
