package kvstore

import (
	"context"
	"crypto/sha256"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// A snapshot is one version of a record. It never changes.
type snapshot struct {
	item      Item
	record    state.Record
	deadlines state.Deadlines
	received  time.Time
}

// decode returns the record in an item, with the foreign hold that the item shows.
func decode(item Item) (r state.Record, err error) {
	if item.Data != nil {
		if r, err = state.Decode(item.Key, item.Data); err != nil {
			return r, err
		}
	}
	f := item.Foreign
	if f == nil {
		r.Foreign = state.Entry{}
		return r, nil
	}
	stamp := fmt.Sprintf("%.12x", sha256.Sum256(fmt.Appendf(nil, "%q %q %d", f.Owner, f.Stamp, f.TTL)))
	if r.Foreign.Stamp != stamp {
		r.Foreign = state.Entry{Owner: f.Owner, Kind: driver.Mutex, Since: state.TimeOf(f.Renewed), Stamp: stamp, TTL: f.TTL}
	}
	return r, nil
}

// decode also checks that the record is that of c.
func (c *cell) decode(item Item) (state.Record, error) {
	item.Key = c.key
	r, err := decode(item)
	if err == nil && item.Data != nil && r.Name != c.name {
		err = fmt.Errorf("%w: %q is the record of %q; choose another name", driver.ErrKind, c.key, r.Name)
	}
	r.Name = c.name
	return r, err
}

// get reads an item.
func (s *Store) get(ctx context.Context, key string) (Item, error) {
	if err := ctx.Err(); err != nil {
		return Item{}, unsent(err)
	}
	item, err := s.backend.Get(ctx, key)
	if err == nil && item.Now.IsZero() {
		err = errNoClock
	}
	return item, unsent(err)
}

// read returns the present version of the record.
func (c *cell) read(ctx context.Context) (*snapshot, error) {
	sent := c.store.clock.Now()
	item, err := c.store.get(ctx, c.key)
	if err != nil {
		return nil, err
	}
	c.expectReply(sent)
	r, err := c.decode(item)
	if err != nil {
		return nil, err
	}
	return c.publish(item, r, sent), nil
}

// view returns the present state of a record, for a call that does not write.
func (s *Store) view(ctx context.Context, space Space, name string) (*state.Tx, error) {
	return withCell(ctx, s, space, name, func(ctx context.Context, c *cell) (*state.Tx, error) {
		snap, err := c.read(ctx)
		if err != nil {
			return nil, err
		}
		return c.begin(snap, ""), nil
	})
}

// publish takes note of the reply to a request, or of a watch's item if sent is zero.
func (c *cell) publish(item Item, r state.Record, sent time.Time) *snapshot {
	c.mu.Lock()
	defer c.mu.Unlock()
	now, old := c.store.clock.Now(), c.latest
	if old == nil {
		old = new(snapshot)
	}
	arrival := state.Now{Local: time.Now()}
	if !sent.IsZero() {
		if c.usual = now.Sub(sent); c.latency > 0 {
			c.usual = min(c.usual, c.latency)
		}
		c.latency, c.polled = now.Sub(sent), time.Now()
		c.load.recordReply(&r, c.latency)
	}
	if !sent.IsZero() && !item.Now.IsZero() {
		c.reading = reading{state.TimeOf(item.Now), c.store.lag(item), sent, now}
		arrival = c.store.now(c.reading)
	}
	snap := &snapshot{item, r, old.deadlines.Observe(&r, arrival), now}

	// Replies and the watch can overtake each other. The serial number orders our own writes, but
	// neither a foreign write nor a deletion. A mistake delays a waiter until its next poll.
	askedLater := !sent.Before(old.received)
	watched := sent.IsZero() && (r.Serial == old.record.Serial || item.Version == "")
	if r.Serial > old.record.Serial || item.Version == old.item.Version || askedLater || watched {
		if c.latest == nil || r.Token != old.record.Token || r.NextOwner() != old.record.NextOwner() || r.Value.Version != old.record.Value.Version {
			c.moved = time.Now()
		}
		c.latest, c.outdated = snap, false
		c.longestQueue = max(c.longestQueue, len(r.Tickets))
		c.notifyLocked()
	}
	return snap
}

func (c *cell) notifyLocked() {
	close(c.changed)
	c.changed = make(chan struct{})
}

// begin returns a copy of snap to change.
func (c *cell) begin(snap *snapshot, id string) *state.Tx {
	c.mu.Lock()
	r := c.reading
	c.mu.Unlock()
	return state.Begin(snap.record, snap.deadlines, c.store.now(r), id)
}
