//go:build soak

package redisstore_test

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// TestListedWithoutClient: a lock that is still taken when its client is gone is
// listed, with who it was: it is what people look for.
func TestListedWithoutClient(t *testing.T) {
	everywhere(t, func(s *site) {
		looks := s.open()
		// listed is the one lock in the list, once there is one.
		listed := func(name string) (h holdfast.Holder) {
			testutil.Eventually(s, name+" in the list", func() bool {
				hs, err := looks.Holders(s.Context())
				if err != nil {
					s.Fatal(err)
				}
				for _, h = range hs {
					if h.Name == name {
						return true
					}
				}
				return false
			})
			if h.PID != os.Getpid() {
				s.Errorf("%q is listed as of process %d, want %d", name, h.PID, os.Getpid())
			}
			return h
		}

		rests := s.open()
		s.unlock(s.lock(rests, "rests", &holdfast.MutexOptions{AtLeast: time.Hour}))
		if err := rests.Close(s.Context()); err != nil {
			s.Error(err)
		}
		if !listed("rests").Resting {
			s.Error("it does not rest")
		}

		leaves := s.open()
		s.lock(leaves, "left", &holdfast.MutexOptions{TTL: time.Hour})
		ctx, cancel := context.WithTimeout(s.Context(), time.Second)
		defer cancel()
		if err := leaves.Close(ctx); !errors.Is(err, context.DeadlineExceeded) {
			s.Errorf("Close returned %v, want that a lock was left", err)
		}
		listed("left")

		// A client that dies can leave no record but the one that it has written.
		dies := s.open()
		s.lock(dies, "dead", &holdfast.MutexOptions{TTL: time.Hour})
		testutil.Eventually(s, "a record that lasts as long as the lock", func() bool {
			return s.Do("PTTL", s.clientChannel("dead")).(int64) >= s.Do("PTTL", s.key("dead")).(int64)
		})
	})
}
