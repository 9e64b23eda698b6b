package sqlitestore

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/database"
	"github.com/holdfast-go/holdfast/store/sqlitestore/internal/statedir"
)

// neighbors are the stores in the user's other default directories. A shell with XDG_STATE_HOME
// keeps a directory that an earlier release has created there, but must exclude a cron job without it.
type neighbors struct {
	info   driver.ClientInfo // set by attach, before any other method
	notify func(driver.Event)

	mu     sync.Mutex // guards the fields below, and is held during each use of a neighbor
	byPath map[string]*neighbor
	closed bool
}

// A neighbor is the store in one such directory.
type neighbor struct {
	store *Store
	db    *database.DB // for reading; it stays open, because each grant needs it
}

// attach is like Attach. A child inherits no liveness file of a neighbor, so a hold that this client
// adopts there must outlast its process, as a proxy's does.
func (ns *neighbors) attach(info driver.ClientInfo, notify func(driver.Event)) {
	info.Proxy = true
	ns.info, ns.notify = info, notify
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
			ns.byPath[dir.Path].store.Attach(ns.info, ns.notify)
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
		all = append(all, hs...)
		if errors.Is(err, driver.ErrRefused) || errors.Is(err, driver.ErrCorrupt) {
			return fmt.Errorf("cannot check the locks in this user's other default directory (the URL %s selects only this one): %w", dirURL(own.Path), err)
		}
		return err
	})
	return all, err
}

// storeOf returns the neighbor in which one of the owners holds the name, or nil. The owner of a
// handle may come from any of them.
func (ns *neighbors) storeOf(ctx context.Context, own statedir.Dir, name string, owners ...string) (found *Store, err error) {
	err = ns.each(own, func(n *neighbor) error {
		hs, err := n.holdings(ctx, name)
		if slices.ContainsFunc(hs, func(h driver.Holding) bool { return slices.Contains(owners, h.Owner) }) {
			found = n.store
		}
		return err
	})
	return found, err
}

// floor returns the highest token of the neighbors, which is ahead of a clock that was set back.
// It leaves errors to the check of the grant.
func (ns *neighbors) floor(ctx context.Context, own statedir.Dir) (floor int64) {
	_ = ns.each(own, func(n *neighbor) error {
		return n.read(ctx, func(in inspection) error {
			r, err := lookup(in.q, "")
			floor = max(floor, r.floor)
			return err
		})
	})
	return floor
}

func (ns *neighbors) close(ctx context.Context) {
	ns.mu.Lock()
	defer ns.mu.Unlock()
	for _, n := range ns.byPath {
		n.disconnect(ctx)
		_ = n.store.Close(ctx) // Its holds expire.
	}
	ns.byPath, ns.closed = nil, true
}

func (n *neighbor) holdings(ctx context.Context, name string) (all []driver.Holding, err error) {
	err = n.read(ctx, func(in inspection) (err error) {
		all, err = in.holdings(name)
		return err
	})
	return all, err
}

// read runs fn on a snapshot of the database.
func (n *neighbor) read(ctx context.Context, fn func(inspection) error) error {
	clock, err := newClock()
	if err != nil {
		return err
	}
	if n.db != nil && n.db.Replaced() {
		n.disconnect(ctx)
	}
	if n.db == nil {
		if n.store.dir.Check() != nil { // No process can use that directory.
			return nil
		}
		if n.db, err = database.Open(ctx, n.store.dir, n.store.closed.Done()); err != nil {
			return err
		}
	}
	return n.db.Read(ctx, n.store.onSnapshot(clock, fn))
}

func (n *neighbor) disconnect(ctx context.Context) {
	if n.db != nil {
		_ = n.db.Close(ctx)
		n.db = nil
	}
}
