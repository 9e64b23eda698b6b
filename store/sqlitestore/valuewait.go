package sqlitestore

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/filewatch"
)

// WaitValue implements driver.ValueStore. It watches the name's wake file, or else polls. No
// notification comes from a neighbor.
func (s *Store) WaitValue(ctx context.Context, name string, version int64) error {
	err := s.withDB(ctx, func(odb *openDB) error { return odb.waitValue(ctx, name, version) })
	if err != nil { // the caller's Get reports it
		err = s.pause(ctx, nil, time.After(pollInterval))
	}
	return err
}

func (odb *openDB) waitValue(ctx context.Context, name string, version int64) error {
	for {
		touched := odb.touches.Next(filewatch.WakeFile(name)) // before the read, so that no Put is missed
		var poll <-chan time.Time
		if odb.notifier.WatchLock(name) == nil || len(odb.store.dir.OtherDefaults()) > 0 {
			poll = time.After(pollInterval)
		}
		if v, err := odb.store.Get(ctx, name); err != nil || v.Version != version {
			return err
		}
		if err := odb.store.pause(ctx, touched, poll); err != nil {
			return err
		}
	}
}

// pause waits for either channel. It fails if ctx is done or the store is closed.
func (s *Store) pause(ctx context.Context, touched <-chan struct{}, poll <-chan time.Time) error {
	select {
	case <-touched:
	case <-poll:
	case <-s.closed.Done():
	case <-ctx.Done():
	}
	if s.isClosed() {
		return driver.ErrClosed
	}
	return ctx.Err()
}
