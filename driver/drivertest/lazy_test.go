package drivertest

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/memstore"
)

const deletionDelay = 300 * time.Millisecond

// A lazyStore keeps a hold for deletionDelay after its TTL.
type lazyStore struct{ driver.Store }

func (s lazyStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	r.TTL += deletionDelay
	return s.Store.Try(ctx, r)
}

func TestFencingAllowsLazyExpiry(t *testing.T) {
	place := func(testing.TB) func() driver.Store {
		server := memstore.NewServer()
		return func() driver.Store {
			return lazyStore{server.Store()}
		}
	}
	i := slices.IndexFunc(fencing.rules, func(r rule) bool { return r.name == "expiry" })
	Harness{Place: place, Virtual: true, LazyExpiry: true, Slack: deletionDelay}.run(t, fencing, fencing.rules[i])
}
