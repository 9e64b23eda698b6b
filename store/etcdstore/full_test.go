package etcdstore

import (
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestEveryKindOnAFullCluster(t *testing.T) {
	t.Parallel()
	server := etcdtest.Start(t, etcdtest.Options{})
	s, ctx := openStore(t, server.URL(t)), t.Context()
	var holds []driver.Hold
	for _, kind := range []driver.Kind{driver.Mutex, driver.Read, driver.Write, driver.Permit} {
		r := queued(kind.String())
		if r.Kind = kind; kind == driver.Permit {
			r.Permits, r.Capacity = 1, 2
		}
		holds = append(holds, acquire(t, s, r))
	}
	waiter := queued("mutex")
	wantBusy(t, s, waiter)

	// After an extension, the key's lease is longer than its TTL. It is due again.
	extended := acquire(t, s, request("extended"))
	longer := extended
	longer.TTL += time.Hour
	check(t, renew(ctx, s, longer))
	s.keyStates.update(keyID{extended.Name, extended.Owner}, func(k *keyState) { k.lease.expiry = s.clock.Now().Add(time.Minute) })
	holds = append(holds, extended)

	// This key's move back to a shorter lease has run, but its reply was lost.
	moved := acquire(t, s, request("moved"))
	longer = moved
	longer.TTL += time.Hour
	check(t, renew(ctx, s, longer))
	c, _ := s.keyStates.update(keyID{moved.Name, moved.Owner}, func(k *keyState) { k.moving = true })
	raw := server.Client(t)
	must(raw.Put(ctx, string(c.key), string(c.value), clientv3.WithLease(must(raw.Grant(ctx, 600))(t).ID)))(t)

	alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE}
	must(pb.NewMaintenanceClient(server.Client(t).ActiveConnection()).Alarm(ctx, alarm))(t)
	wantError(t, renew(ctx, s, moved), driver.ErrFull, "")
	release(t, s, moved)
	for _, h := range holds {
		check(t, renew(ctx, s, h))
		longer := h
		longer.TTL += 2 * time.Hour
		wantError(t, renew(ctx, s, longer), driver.ErrFull, "alarm disarm")
		check(t, renew(ctx, s, h))
		release(t, s, h)
	}
	release(t, s, driver.Hold{Name: waiter.Name, Kind: waiter.Kind, Owner: waiter.Owner})
	wantEqual(t, "holds", len(must(s.Inspect(ctx, ""))(t)), 0)
}
