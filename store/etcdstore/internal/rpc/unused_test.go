package rpc

import (
	"crypto/rand"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestBorrowedClientEndsUnusedStreams(t *testing.T) {
	cli, key := etcdtest.Shared(t).Client(t), rand.Text()
	c := Borrow(cli)
	defer c.Close()
	c.maxUnused = 10 * time.Millisecond
	lease, err := c.Grant(t.Context(), 600)
	servertest.Check(t, err)
	for range 2 {
		w := c.Watch([]byte(key))
		testutil.Receive(t, "the start of the watch", w.Started)
		c.Watch([]byte(key)).Stop()
		time.Sleep(3 * c.maxUnused)
		_, err := cli.Put(t.Context(), key, "value")
		servertest.Check(t, err)
		if testutil.Receive(t, "the change", w.Done); w.Change == nil {
			t.Fatal("the stream ended although it had a watch")
		}
		w.Stop()
		testutil.Eventually(t, "the stream of watches has ended", func() bool {
			c.watches.mu.Lock()
			defer c.watches.mu.Unlock()
			return c.watches.stream == nil
		})

		if ttls, err := c.KeepAlive(t.Context(), []int64{lease.ID}, 0); err != nil || ttls[0] == 0 {
			t.Fatalf("KeepAlive = %v, %v", ttls, err)
		}
		idle := <-c.keepAlives
		testutil.Receive(t, "the end of the stream of keep-alives", idle.ctx.Done())
		c.keepAlives <- idle
	}
}
