package kvstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/kvmem"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

const foreignTTL = 15 * time.Second

// renewForeign makes another library the holder of x. Its clock is an hour behind.
func renewForeign(s *kvmem.Server) {
	s.Edit(lockKey, func(item *kvstore.Item) {
		item.Foreign = &kvstore.Foreign{Owner: "other", Stamp: time.Now().String(), TTL: foreignTTL, Renewed: time.Now().Add(-time.Hour)}
	})
}

func TestForeignHoldEndsOnlyAfterItWasSeenUnchanged(t *testing.T) {
	on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
		for range 3 {
			renewForeign(s)
			for range 2 {
				if free(t, s.Link(0)) {
					t.Fatal("the lock was taken from a live holder")
				}
				time.Sleep(foreignTTL - ms)
			}
		}
		if !free(t, s.Link(0)) || s.Item(lockKey).Foreign != nil {
			t.Error("a new process cannot use an earlier one's observation")
		}
	})
}

func TestForeignHoldFromTheFutureEndsForNewProcesses(t *testing.T) {
	on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
		s.Offset.Store(int64(-2 * time.Hour))
		renewForeign(s)
		early := free(t, s.Link(0))
		time.Sleep(2 * foreignTTL)
		if late := free(t, s.Link(0)); early || !late {
			t.Errorf("the lock was free at once: %v, and later: %v", early, late)
		}
	})
}

func TestForeignHolderEndsOurLease(t *testing.T) {
	on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
		lease := lock(t, s.Link(0).Client(t), nil)
		renewForeign(s)
		time.Sleep(11 * time.Second)
		if err := lease.Check(); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("Check returned %v", err)
		}
		if _ = lease.Unlock(); s.Item(lockKey).Foreign == nil {
			t.Error("the foreign hold was removed")
		}
	})
}

func TestRevokedForeignHolderGetsTimeToStop(t *testing.T) {
	on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
		renewForeign(s)
		c := s.Link(0).Client(t)
		h, err := c.Holder(t.Context(), "x")
		must(t, err)
		if !h.Foreign || h.Label != "other" {
			t.Errorf("the holder is %+v", h)
		}
		must(t, c.Revoke(t.Context(), h, nil))
		if s.Item(lockKey).Foreign != nil || s.Holder() == nil || s.Holder().Left != foreignTTL {
			t.Errorf("the other library is shown %+v", s.Holder())
		}
		takes(t, foreignTTL, foreignTTL, func() { lock(t, c, nil) })
	})
}

func TestOtherLibraryIsShownTheLongestHold(t *testing.T) {
	on(t, kvmem.Watched, func(t *testing.T, s *kvmem.Server) {
		store := s.Link(0).Store(t)
		for _, ttl := range []time.Duration{time.Minute, time.Hour, time.Second} {
			r := request(ttl)
			r.Kind = driver.Read
			_, err := store.Try(t.Context(), r)
			must(t, err)
		}
		if s.Holder().Left != time.Hour {
			t.Errorf("it is shown %+v", s.Holder())
		}
	})
}
