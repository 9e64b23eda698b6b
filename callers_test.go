package holdfast_test

import (
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
	"github.com/holdfast-go/holdfast/store/memstore"
)

func TestPrivateAgentRecordsOnlyLongWaitsForItsOwnLeases(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var calls atomic.Pointer[func() []deadlock.Call]
		store := drivertest.NewFaulty(memstore.NewServer().Store())
		agent := deadlock.Agent{PID: 42, Calls: func() []deadlock.Call { return (*calls.Load())() }}
		locks, err := holdfast.New(store, admin.AsAgent(holdfast.Options{}, agent))
		if err != nil {
			t.Fatal(err)
		}
		defer locks.Close(t.Context())
		lease, err := locks.Mutex("own", nil).Lock(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		defer lease.Unlock()
		start := time.Now()
		for _, c := range []struct {
			name   string
			since  func() time.Time
			writes bool
		}{
			{"own", time.Now, false},
			{"another's", func() time.Time { return start }, false},
			{"own", func() time.Time { return start }, true},
		} {
			calls.Store(new(func() []deadlock.Call {
				return []deadlock.Call{
					{Name: "own", Kind: "mutex", Since: start.UnixMilli(), Hold: lease.Fingerprint()},
					{Name: c.name, Kind: "mutex", Since: c.since().UnixMilli()},
				}
			}))
			time.Sleep(time.Minute)
			if n := len(store.Calls(drivertest.Put)); (n > 0) != c.writes {
				t.Errorf("a wait of %v for the lock %q has cost %d writes", time.Since(c.since()), c.name, n)
			}
		}
	})
}
