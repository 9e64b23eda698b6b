package conns

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/fakebackend"
)

// directSender sends each request at once.
type directSender struct{}

func (directSender) Optional(f func(context.Context) error) error { return f(context.Background()) }
func (directSender) Busy() bool                                   { return false }

func run(t *testing.T, test func(*testing.T, *Scarcity, *fakebackend.Backend)) {
	synctest.Test(t, func(t *testing.T) {
		pool, tasks := fakebackend.New(t), task.NewGroup()
		defer tasks.Wait()
		defer tasks.Stop()
		test(t, New(pool, tasks, directSender{}, func() bool { return false }), pool)
	})
}

func TestLastConnectionsGoToTheWaitersThatNeedThemMost(t *testing.T) {
	run(t, func(t *testing.T, c *Scarcity, _ *fakebackend.Backend) {
		for need, most := range map[Need]int{LongWait: 80, NewWait: 86, NextTurn: 95} {
			c.SetNeed(need)
			for used, want := range map[int]bool{most: false, most + 1: true} {
				if c.RecordCount(sqlstore.Connections{Used: used, Limit: 100}); (c.LoginPause(NoWait) > 0) != want {
					t.Errorf("with the need %d and %d in use, disconnecting is %t", need, used, !want)
				}
			}
		}
	})
}

func TestFewClientsTakeTheRoomThatAllHaveCounted(t *testing.T) {
	for used, want := range map[int][2]int{25: {400, 400}, 50: {40, 160}, 51: {0, 0}} {
		found := 0
		for range 400 {
			c := New(nil, nil, nil, nil)
			if c.RecordCount(sqlstore.Connections{Used: used, Limit: 100}); c.HasRoom() {
				found++
			}
		}
		if found < want[0] || found > want[1] {
			t.Errorf("with %d in use, %d of 400 clients have room", used, found)
		}
	}
}

func TestRefusedClientKeepsAConnectionOnlyWhileItHolds(t *testing.T) {
	run(t, func(t *testing.T, c *Scarcity, pool *fakebackend.Backend) {
		c.SetNeed(NextTurn)
		var holding atomic.Bool
		c.Holding = holding.Load
		holding.Store(true)
		c.RecordRequest(lockerr.ErrNoConnection)
		pool.Want("keep", time.Second)
		holding.Store(false)
		c.RecordRequest(lockerr.ErrNoConnection)
		pool.Want("keep", time.Second, 0)
	})
}

func TestApplicationsPoolKeepsItsConnections(t *testing.T) {
	run(t, func(t *testing.T, c *Scarcity, pool *fakebackend.Backend) {
		pool.Borrowed = true
		c.RecordRequest(lockerr.ErrNoConnection)
		pool.Want("keep", time.Second)
	})
}
