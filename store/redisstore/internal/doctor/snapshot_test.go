package doctor

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

func TestSilentReplicaDoesNotFailItsMaster(t *testing.T) {
	for _, timeout := range []time.Duration{50 * time.Millisecond, time.Nanosecond} {
		rdb, tasks := redis.NewClient(&redis.Options{Addr: redistest.Shared(t).Addr()}), task.NewGroup()
		defer rdb.Close()
		defer tasks.Stop()
		d, s := &Doctor{Transport: transport.New(rdb, tasks, transport.Config{}), Timeout: timeout}, new(snapshot)
		err := d.measureReplicas(t.Context(), rdb, []string{servertest.Silent(t, "127.0.0.1:0")}, s)
		if f := finding(s.checkReplicaClocks(), "replica-clocks"); err != nil || f.Severity != driver.Unchecked {
			t.Errorf("got %+v, %v; want an unchecked finding", f, err)
		}
	}
}
