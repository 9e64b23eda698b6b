package etcdstore

import (
	"context"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

// Downgrade implements driver.Downgrader. It changes only the key's value, so the hold
// keeps its create revision, and with it its token and its place before waiting writers.
func (s *Store) Downgrade(ctx context.Context, h driver.Hold) error {
	for { // repeats only if the key changed after it was read
		own, _, _ := s.readOwn(ctx, []driver.Hold{h})
		e := own[0].entry
		if own[0].err != nil || e.kind() == driver.Read {
			return own[0].err
		}
		e.Kind = driver.Read.String()
		value := e.encode()
		reply, err := s.change(ctx, h.Name, e.Key, rpc.If(rpc.Put(e.Key, value, e.Lease), rpc.Unchanged(e.KeyValue)...))
		if err != nil {
			return err
		}
		if reply.Succeeded {
			s.keyStates.update(own[0].id, func(k *keyState) { k.value = value })
			return nil
		}
	}
}
