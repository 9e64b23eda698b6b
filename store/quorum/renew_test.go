package quorum_test

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// Confirmations of earlier requests add up to a majority, but they end too early.
func TestExtendNeedsAMajorityForItsOwnRequest(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := newMemQuorum(t, 3)
		a, links := q.client(nil)
		q.unlock(q.lock(a, "first", nil))
		l := q.lock(a, "n", &holdfast.MutexOptions{TTL: time.Minute, NoRenew: true})
		for confirming := range links {
			time.Sleep(10 * time.Second)
			for i, link := range links {
				if i != confirming {
					link.Next(drivertest.Renew, drivertest.Fault{Before: time.Millisecond, LoseReply: true})
				}
			}
			if err := l.Extend(t.Context(), time.Minute); !errors.Is(err, holdfast.ErrUnavailable) {
				t.Errorf("Extend by 1m on node %d alone = %v with %v left, want ErrUnavailable", confirming, err, time.Until(l.Deadline()))
			}
		}
		if err := l.Extend(t.Context(), time.Minute); err != nil || time.Until(l.Deadline()) < time.Minute {
			t.Errorf("Extend by 1m on all nodes = %v with %v left", err, time.Until(l.Deadline()))
		}
		q.unlock(l)
	})
}
