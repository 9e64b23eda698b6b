package etcdstore

import (
	"cmp"
	"context"
	"time"

	"go.etcd.io/etcd/api/v3/mvccpb"

	"github.com/holdfast-go/holdfast/driver"
)

// pollInterval limits the delay that a watch on a silent member can cause.
const pollInterval = 5 * time.Second

// seen is the key that a waiter waits for, as of a revision.
type seen struct {
	kv       *mvccpb.KeyValue
	revision int64
}

// Wait implements driver.Store. It watches only the owner's predecessor.
//
// The watch starts at the present, and a read covers the time since Try. A past revision
// may have been compacted, and etcd serves watches of the past only every 100 ms.
func (s *Store) Wait(ctx context.Context, r driver.Request, b *driver.Busy) error {
	last, ok := b.Seen.(seen)
	if err := cmp.Or(s.etcd.Err(), ctx.Err()); err != nil || !ok {
		return err
	}
	interval := min(r.TTL/3, s.poll)
	ticker, end := time.NewTicker(interval), time.Now().Add(b.Left)
	defer ticker.Stop()
	w := s.etcd.Watch(last.kv.Key)
	defer w.Stop()
	for waiting := true; waiting; {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-w.Done:
			waiting = false
			s.claims.update(claimID{r.Name, r.Owner}, func(c *claim) { c.woken = w.Changed })
		case revision := <-w.Started:
			waiting = revision <= last.revision || s.stillWaiting(ctx, r, last, false)
		case now := <-ticker.C:
			waiting = now.Before(end) && s.stillWaiting(ctx, r, last, b.Position > 0) && w.Current()
		}
	}
	return cmp.Or(s.etcd.Err(), ctx.Err())
}

// stillWaiting reports whether the predecessor is known to be unchanged. If renew is set,
// it also renews the owner's ticket. The next Try reports any error.
func (s *Store) stillWaiting(ctx context.Context, r driver.Request, last seen, renew bool) bool {
	ctx, cancel := context.WithTimeout(ctx, min(r.TTL/3, s.timeout))
	defer cancel()
	kvs, _, err := s.etcd.Read(ctx, [][]byte{last.kv.Key})
	if err != nil || kvs[0].GetModRevision() != last.kv.ModRevision {
		return false
	}
	return !renew || s.renew(ctx, s.clock.Now(), []driver.Hold{{Name: r.Name, Owner: r.Owner, TTL: forTicket(r).TTL}})[0].err == nil
}
