package conns

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// keeps reports whether a waiter keeps its connection after a move and a count.
func keeps(k *Keeping, distance, left int) bool {
	k.RecordMove("a", distance)
	k.recordCount(sqlstore.Connections{Used: 100 - left, Limit: 100})
	yes, _ := k.active()
	return yes
}

func TestWaiterKeepsNoConnectionAfterARefusal(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var k Keeping
		k.recordRefusal()
		if keeps(&k, 0, 19) {
			t.Error("a refused waiter keeps its connection")
		}
		time.Sleep(keepAfterRefusal + 1)
		if !keeps(&k, 0, 19) {
			t.Error("the waiter still keeps no connection")
		}
	})
}

func TestLastConnectionsGoToTheFirstWaiters(t *testing.T) {
	for _, c := range []struct {
		distance, left int
		want           bool
	}{{0, 14, true}, {0, 13, false}, {8, 15, false}, {8, 16, true}} {
		synctest.Test(t, func(t *testing.T) {
			if got := keeps(new(Keeping), c.distance, c.left); got != c.want {
				t.Errorf("%d turns from the front with %d left, keeping is %t", c.distance, c.left, got)
			}
		})
	}
}
