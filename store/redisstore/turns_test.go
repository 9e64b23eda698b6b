package redisstore_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// TestTurns: a release tells how often others had the lock since the one before,
// each of them once and our own never.
func TestTurns(t *testing.T) {
	t.Parallel()
	s := newSite(t, redistest.Shared(t), redisstore.HashLayout)
	ours, theirs := s.store(), s.store()
	for _, store := range []*redisstore.Store{ours, theirs} {
		go func() { // both listen all the time
			for store.Wait(s.Context(), driver.Request{Name: "k", Kind: driver.Mutex}, &driver.Busy{Left: time.Minute}) == nil {
			}
		}()
	}
	testutil.Eventually(s, "subscribed", func() bool {
		return s.Do("PUBSUB", "NUMSUB", s.channel("k")).([]any)[1] == int64(2)
	})
	n := 0
	turn := func(store *redisstore.Store) int {
		n++
		g, err := store.Try(s.Context(), driver.Request{
			Name: "k", Kind: driver.Mutex, Owner: fmt.Sprintf("00000000-0000-4000-8000-000000000000:%d", n),
			TTL: time.Minute, NotAfter: time.Now().Add(time.Minute),
		})
		if err != nil {
			s.Fatal(err)
		}
		r, err := store.Release(s.Context(), g.Hold)
		if err != nil || !r.Freed {
			s.Fatalf("release: %+v, %v", r, err)
		}
		return r.Turns
	}
	turn(ours)
	for range 3 {
		turn(theirs)
	}
	heard := 0
	testutil.Eventually(s, "told of three turns", func() bool { heard += turn(ours); return heard >= 3 })
	for range 10 {
		heard += turn(ours)
	}
	if heard != 3 {
		s.Errorf("we were told of %d turns of others, want 3", heard)
	}
}
