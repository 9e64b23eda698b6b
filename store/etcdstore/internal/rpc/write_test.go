package rpc

import (
	"context"
	"errors"
	"sync"
	"testing"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

// create returns a write that creates a key if the lock has none.
func create(ctx context.Context, lock, leaf string, lease int64) *write {
	return &write{ctx: ctx, scope: lock, txn: If(Put([]byte(lock+"/"+leaf), nil, lease), Absent([]byte(lock+"/"), []byte(lock+"0")))}
}

// together runs writes as if they had arrived, in order, while c was busy.
func together(t *testing.T, c *Client, writes ...*write) {
	c.writes.inFlight = maxWrites
	var wg sync.WaitGroup
	for i, w := range writes {
		wg.Go(func() { w.reply, w.err = c.Write(w.ctx, w.scope, w.txn) })
		testutil.Eventually(t, "the write is pending", func() bool {
			c.writes.mu.Lock()
			defer c.writes.mu.Unlock()
			return len(c.writes.pending) > i
		})
	}
	for batch := c.writes.next(); batch != nil; batch = c.writes.next() {
		c.sendBatch(batch)
	}
	wg.Wait()
}

func TestBatch(t *testing.T) {
	cli, ctx := etcdtest.Start(t, etcdtest.Options{}).Client(t), t.Context()
	c := Borrow(cli)
	defer c.Close()

	t.Run("one write per lock", func(t *testing.T) {
		first, rival, other := create(ctx, "a", "1", 0), create(ctx, "a", "2", 0), create(ctx, "b", "1", 0)
		together(t, c, first, rival, other)
		servertest.Check(t, errors.Join(first.err, rival.err, other.err))
		if !first.reply.Succeeded || rival.reply.Succeeded || other.reply.Header.Revision != first.reply.Header.Revision {
			t.Errorf("got %v, %v and %v; want the first and last to succeed together", first.reply, rival.reply, other.reply)
		}
	})
	t.Run("a bad write fails alone", func(t *testing.T) {
		bad, good := create(ctx, "c", "1", 42), create(ctx, "d", "1", 0)
		together(t, c, bad, good)
		if !errors.Is(bad.err, driver.ErrRefused) || !good.reply.GetSucceeded() {
			t.Errorf("got %v and %v, want a refusal and success", bad.err, good.err)
		}
	})
	t.Run("a canceled write is not sent", func(t *testing.T) {
		ended, cancel := context.WithCancel(ctx)
		cancel()
		canceled, next := create(ended, "e", "1", 0), create(ctx, "e", "2", 0)
		together(t, c, canceled, next)
		if !errors.Is(canceled.err, driver.ErrUnavailable) || !next.reply.GetSucceeded() {
			t.Errorf("got %v and %v, want ErrUnavailable and success", canceled.err, next.reply)
		}
	})
	t.Run("the quota applies", func(t *testing.T) {
		alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE}
		_, err := pb.NewMaintenanceClient(cli.ActiveConnection()).Alarm(ctx, alarm)
		servertest.Check(t, err)
		w := create(ctx, "f", "1", 0)
		together(t, c, w, create(ctx, "g", "1", 0))
		if !errors.Is(w.err, driver.ErrFull) {
			t.Errorf("got %v, want ErrFull", w.err)
		}
	})
}
