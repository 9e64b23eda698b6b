package kvstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

// After the restore, the record has the holder with an end that is 10 s away.
func TestWaiterAfterRestoredBackup(t *testing.T) {
	for _, released := range []bool{false, true} {
		onServers(t, func(t *testing.T, s *kvmem.Server) {
			link := s.Link(0)
			holder, waiter := lock(t, link.Client(t), nil), s.Link(0).Client(t)
			backup := s.Item(lockKey)
			time.AfterFunc(21*time.Second, func() {
				s.Edit(lockKey, func(item *kvstore.Item) { item.Data = backup.Data })
				link.Cut.Store(!released)
			})
			least, most := 51*time.Second, 65*time.Second
			if released {
				time.AfterFunc(28*time.Second, func() { _ = holder.Unlock() })
				least, most = 28*time.Second, 30*time.Second
			}
			takes(t, least, most, func() { lock(t, waiter, nil) })
		})
	}
}

func TestRecreatedRecordKeepsAllCallsOfAWaiterOut(t *testing.T) {
	on(t, kvmem.Polled, func(t *testing.T, s *kvmem.Server) {
		acquire(t, s.Link(0).Store(t), time.Minute)
		waiter := s.Link(0).Client(t)
		go waiter.Do(t.Context(), "x", nothing)
		time.Sleep(5 * time.Second)
		must(t, s.Replace(s.Item(lockKey), nil))
		for range 3 { // The new record gets a higher serial number.
			free(t, s.Link(0))
		}
		time.Sleep(time.Minute - time.Second)
		if err := waiter.TryDo(t.Context(), "x", nothing); !errors.Is(err, holdfast.ErrHeld) {
			t.Errorf("TryDo returned %v, want ErrHeld", err)
		}
	})
}
