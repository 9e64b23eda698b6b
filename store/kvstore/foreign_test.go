package kvstore_test

import (
	"errors"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore"
)

const foreignTTL = 15 * time.Second

// renewForeign makes another library the holder of x. Its clock is an hour behind.
func renewForeign(s *server) {
	s.edit(lockKey, func(item *kvstore.Item) {
		item.Foreign = &kvstore.Foreign{Owner: "other", Stamp: time.Now().String(), TTL: foreignTTL, Renewed: time.Now().Add(-time.Hour)}
	})
}

func TestForeignHoldEndsOnlyAfterItWasSeenUnchanged(t *testing.T) {
	on(t, watched, func(t *testing.T, s *server) {
		for range 3 {
			renewForeign(s)
			for range 2 {
				if free(t, s.link(0)) {
					t.Fatal("the lock was taken from a live holder")
				}
				time.Sleep(foreignTTL - ms)
			}
		}
		if !free(t, s.link(0)) || s.item(lockKey).Foreign != nil {
			t.Error("a new process cannot use an earlier one's sighting")
		}
	})
}

func TestForeignHoldFromTheFutureEndsForNewProcesses(t *testing.T) {
	on(t, watched, func(t *testing.T, s *server) {
		s.offset.Store(int64(-2 * time.Hour))
		renewForeign(s)
		early := free(t, s.link(0))
		time.Sleep(2 * foreignTTL)
		if late := free(t, s.link(0)); early || !late {
			t.Errorf("the lock was free at once: %v, and later: %v", early, late)
		}
	})
}

func TestForeignHolderEndsOurLease(t *testing.T) {
	on(t, watched, func(t *testing.T, s *server) {
		lease := lock(t, s.link(0).client(t), nil)
		renewForeign(s)
		time.Sleep(11 * time.Second)
		if err := lease.Check(); !errors.Is(err, holdfast.ErrLost) {
			t.Errorf("Check returned %v", err)
		}
		if _ = lease.Unlock(); s.item(lockKey).Foreign == nil {
			t.Error("the foreign hold was removed")
		}
	})
}

func TestRevokedForeignHolderGetsTimeToStop(t *testing.T) {
	on(t, watched, func(t *testing.T, s *server) {
		renewForeign(s)
		c := s.link(0).client(t)
		h, err := c.Holder(t.Context(), "x")
		must(t, err)
		if !h.Foreign || h.Label != "other" {
			t.Errorf("the holder is %+v", h)
		}
		must(t, c.Revoke(t.Context(), h, nil))
		if s.item(lockKey).Foreign != nil || s.holder == nil || s.holder.Left != foreignTTL {
			t.Errorf("the other library is shown %+v", s.holder)
		}
		takes(t, foreignTTL, foreignTTL, func() { lock(t, c, nil) })
	})
}

func TestOtherLibraryIsShownTheLongestHold(t *testing.T) {
	on(t, watched, func(t *testing.T, s *server) {
		store := s.link(0).store(t)
		for _, ttl := range []time.Duration{time.Minute, time.Hour, time.Second} {
			r := request(ttl)
			r.Kind = driver.Read
			_, err := store.Try(t.Context(), r)
			must(t, err)
		}
		if s.holder.Left != time.Hour {
			t.Errorf("it is shown %+v", s.holder)
		}
	})
}
