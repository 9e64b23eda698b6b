//go:build soak && unix

package cases_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/sample"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
)

// The stores take turns, because their load would disturb the cases that measure time.
func TestB039NamesInAnyOrderOnServers(t *testing.T) {
	list := slices.DeleteFunc(stores.All(), func(s stores.Store) bool {
		return s.Name == "sqlite" || s.Name == "redis" || s.Has(stores.Quorum) // TestB039NamesInAnyOrder has them.
	})
	for _, s := range sample.Pick(t.Name(), 1, list) {
		t.Run(s.Name, func(t *testing.T) {
			e, url := &env{TB: t}, s.Start(t).URL
			rounds := 1000
			if s.Has(stores.Conditional) { // A round takes about ten writes, one after another.
				rounds = 150
			}
			lockInAnyOrder(t, rounds, func() *holdfast.Client { return e.openURL(url) })
		})
	}
}

func TestB099MultiAcrossSlots(t *testing.T) {
	inCluster(t, func(e *env, c *redistest.Cluster) {
		a, b, ctx := e.client(), e.client(), context.Background()
		masters := map[string]bool{}
		var names []string
		for i := range 20 {
			names = append(names, fmt.Sprint("multi", i))
			masters[c.Master(e.redis.key(names[i])).Addr()] = true
		}
		if len(masters) != 3 {
			e.Fatalf("the names are on %d masters, want 3", len(masters))
		}
		blocker := b.lock("multi9", e.ttl(60)) // the last in order
		_, err := a.Multi(names, nil).TryLock(ctx)
		if held, ok := errors.AsType[*holdfast.HeldError](err); !ok || held.Name != "multi9" {
			e.Errorf("got %v, want that multi9 is held", err)
		}
		e.unlock(blocker)
		all, err := b.Multi(names, nil).TryLock(ctx)
		e.noErr(err)
		for _, name := range names {
			a.wantErrHeld(name)
		}
		e.noErr(all.Unlock())
	})
}
