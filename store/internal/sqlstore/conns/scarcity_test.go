package conns

import (
	"context"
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

func (directSender) Background(f func(context.Context) error) error { return f(context.Background()) }
func (directSender) Busy() bool                                     { return false }

func run(t *testing.T, test func(*testing.T, *Scarcity, *fakebackend.Backend)) {
	synctest.Test(t, func(t *testing.T) {
		pool, tasks := fakebackend.New(t), task.NewGroup()
		defer tasks.Wait()
		defer tasks.Stop()
		test(t, New(pool, tasks, directSender{}), pool)
	})
}

func TestConnectionsReturnLaterThanTheyWereGivenUp(t *testing.T) {
	run(t, func(t *testing.T, c *Scarcity, pool *fakebackend.Backend) {
		for i, step := range []struct {
			used                 int64
			crowded, disconnects bool
		}{{50, false, false}, {51, true, false}, {80, true, false}, {81, true, true}, {51, true, true}, {50, true, false}, {25, false, false}} {
			pool.Used.Store(step.used)
			c.Count()
			if c.IsCrowded() != step.crowded || c.Disconnects() != step.disconnects {
				t.Errorf("step %d: with %d in use, IsCrowded = %t and Disconnects = %t", i, step.used, c.IsCrowded(), c.Disconnects())
			}
		}
	})
}

func TestRefusedClientKeepsAConnectionOnlyWhileItHolds(t *testing.T) {
	run(t, func(t *testing.T, c *Scarcity, pool *fakebackend.Backend) {
		c.Holds.Record("a", "owner", time.Now().Add(time.Hour))
		c.RecordRequest(lockerr.ErrNoConnection)
		pool.Want("keep", time.Second, 1)
		c.Holds.Remove("a", "owner")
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

func TestSmallLimitHasNoRoomForSignals(t *testing.T) {
	if ample(sqlstore.Connections{Used: 1, Limit: 10}) {
		t.Error("a limit of ten leaves room for signals")
	}
}
