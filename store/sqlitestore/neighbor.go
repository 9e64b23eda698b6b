package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// neighbors are the stores in the user's other default directories. A shell with XDG_STATE_HOME
// and a cron job without it each keep their own directory, but must exclude each other.
type neighbors struct {
	mu     sync.Mutex // guards the fields below, and is held during each use of a neighbor
	byPath map[string]*neighbor
	closed bool
}

// A neighbor is the store in one such directory.
type neighbor struct {
	store *Store
	db    *database.DB // for reading; it stays open, because each grant needs it
}

// each calls fn for the neighbors of own, until it fails.
func (ns *neighbors) each(own statedir.Dir, fn func(*neighbor) error) error {
	dirs := own.OtherDefaults()
	if len(dirs) == 0 {
		return nil
	}
	ns.mu.Lock()
	defer ns.mu.Unlock()
	if ns.closed {
		return driver.ErrClosed
	}
	if ns.byPath == nil {
		ns.byPath = map[string]*neighbor{}
	}
	for _, dir := range dirs {
		if ns.byPath[dir.Path] == nil {
			ns.byPath[dir.Path] = &neighbor{store: newStore(dir)}
		}
		if err := fn(ns.byPath[dir.Path]); err != nil {
			return err
		}
	}
	return nil
}

// holdings is like Inspect, for all neighbors of own.
func (ns *neighbors) holdings(ctx context.Context, own statedir.Dir, name string) (all []driver.Holding, err error) {
	err = ns.each(own, func(n *neighbor) error {
		hs, err := n.holdings(ctx, name)
		if errors.Is(err, database.ErrReplaced) {
			n.disconnect(ctx)
			hs, err = n.holdings(ctx, name)
		}
		all = append(all, hs...)
		if errors.Is(err, driver.ErrRefused) || errors.Is(err, driver.ErrCorrupt) {
			return fmt.Errorf("cannot check the locks in this user's other default directory (the URL %s selects only this one): %w", dirURL(own.Path), err)
		}
		return err
	})
	return all, err
}

// breakHold is like Break, in the neighbor that has the hold.
func (ns *neighbors) breakHold(ctx context.Context, own statedir.Dir, name, owner string, token int64, now bool) error {
	result := driver.ErrGone
	err := ns.each(own, func(n *neighbor) error {
		if errors.Is(result, driver.ErrGone) {
			result = n.store.Break(ctx, name, owner, token, now)
		}
		return nil
	})
	if err != nil {
		return err
	}
	return result
}

func (ns *neighbors) close(ctx context.Context) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	for _, n := range ns.byPath {
		n.disconnect(ctx)
		_ = n.store.Close(ctx) // It holds no locks.
	}
	ns.byPath, ns.closed = nil, true
}

func (n *neighbor) holdings(ctx context.Context, name string) (all []driver.Holding, err error) {
	clock, err := newClock()
	if err != nil {
		return nil, err
	}
	if n.db == nil {
		if n.store.dir.Check() != nil { // No process can use that directory.
			return nil, nil
		}
		if n.db, err = database.Open(ctx, n.store.dir, n.store.done); err != nil {
			return nil, err
		}
	}
	err = n.db.Read(ctx, n.store.onSnapshot(clock, func(in inspection) (err error) {
		all, err = in.holdings(name)
		return err
	}))
	return all, err
}

func (n *neighbor) disconnect(ctx context.Context) {
	if n.db != nil {
		_ = n.db.Close(ctx)
		n.db = nil
	}
}
