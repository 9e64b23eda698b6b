package kvstore

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/backoff"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/ownerid"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/kvstore/internal/state"
)

// A round applies all of a client's pending attempts on one record with at most one read and
// one write, so that its calls do not conflict with each other.

// lead runs a round, unless the previous one has served own. The caller holds c.writing.
func (c *cell) lead(ctx context.Context, own *attempt) {
	if task.IsClosed(own.done) {
		return
	}
	c.mu.Lock()
	attempts, cached := c.pending, c.cachedLocked(own)
	c.pending = nil
	c.mu.Unlock()
	finish(ctx, attempts, c.round(ctx, attempts, cached))
}

// overtake runs the pending renewals beside a round that takes too long, as if they came from
// another client. It reports false if that round has own, or is no slower than the last one.
func (c *cell) overtake(ctx context.Context, own *attempt) bool {
	var renewals []*attempt
	c.mu.Lock()
	if slices.Contains(c.pending, own) && !time.Now().Before(c.replyDue) {
		renewals = slices.DeleteFunc(slices.Clone(c.pending), func(a *attempt) bool { return !a.renewal })
		c.pending = slices.DeleteFunc(c.pending, func(a *attempt) bool { return a.renewal })
	}
	c.mu.Unlock()
	if renewals == nil {
		return false
	}
	finish(ctx, renewals, newCell(c.store, c.cellID).round(ctx, renewals, nil))
	return true
}

// maxExpected limits the effect of one reply that spans a stall of the server or the client.
const maxExpected = 10 * time.Second

// expectReply is called after a reply. A request that follows at once will take about as long.
func (c *cell) expectReply(sent time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	took := min(c.store.clock.Now().Sub(sent), maxExpected)
	c.replyDue = clock.Later(c.replyDue, time.Now().Add(took*3/2))
}

// awaitSilence returns when a reply is later than expected, or ctx is done.
func (c *cell) awaitSilence(ctx context.Context) {
	for left := time.Duration(1); left > 0 && ctx.Err() == nil; backoff.Sleep(ctx, left) {
		c.mu.Lock()
		left = time.Until(c.replyDue)
		c.mu.Unlock()
	}
}

func finish(ctx context.Context, attempts []*attempt, err error) {
	for _, a := range attempts {
		a.err, a.interrupted = err, ctx.Err() != nil
		close(a.done)
	}
}

// cachedLocked returns the latest snapshot if it is probably current, which saves a read.
func (c *cell) cachedLocked(a *attempt) *snapshot {
	if c.latest == nil || c.outdated {
		return nil
	}
	now := c.store.clock.Now()
	if now.Sub(c.reading.sent) > maxReadingAge {
		return nil
	}
	r, age := &c.latest.record, now.Sub(c.latest.received)
	var current bool
	switch {
	case c.watch.live:
		current = true
	case len(r.Writes) == 0 || r.Writes[0] != c.lastID: // a poll may have just read it
		current = age <= c.latency
	case len(r.Clients) > 1 || r.Foreign.Stamp != "": // others write it every few seconds
		current = !a.yields && age+c.latency < time.Second
	default:
		current = !a.yields || !c.shared
	}
	if current {
		return c.latest
	}
	return nil
}

func (c *cell) round(ctx context.Context, attempts []*attempt, cached *snapshot) error {
	if cached != nil {
		// Only a write proves that the snapshot was current.
		if tx := c.apply(cached, attempts); tx.Changes > 0 {
			return c.write(ctx, cached, tx, true)
		}
	}
	snap, err := c.read(ctx)
	if err != nil {
		return err
	}
	// A result such as "no hold" is not final while an earlier write can still arrive.
	if tx := c.apply(snap, attempts); tx.Changes > 0 || c.threatened(snap) {
		return c.write(ctx, snap, tx, false)
	}
	return nil
}

func (c *cell) apply(snap *snapshot, attempts []*attempt) *state.Tx {
	tx := c.begin(snap, rand.Text()[:10])
	for _, a := range attempts {
		before := tx.Changes
		if a.apply(tx); tx.Changes > before {
			a.write, a.base = tx.ID, tx.Serial
		}
	}
	return tx
}

// threatened reports whether a write without a reply may still replace snap, which is current.
func (c *cell) threatened(snap *snapshot) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.stray != nil && *c.stray != snap.item.Version {
		c.stray = nil
	}
	return c.stray != nil
}

// write replaces old by the record of tx.
func (c *cell) write(ctx context.Context, old *snapshot, tx *state.Tx, cached bool) error {
	if err := ctx.Err(); err != nil {
		return unsent(err)
	}
	s := c.store
	c.mu.Lock()
	tx.Refresh(func(owner string) bool { return c.waiting[owner] > 0 })
	if tx.Token != old.record.Token {
		c.shared = c.lastID != "" && len(tx.Writes) > 0 && tx.Writes[0] != c.lastID
	}
	before := c.reading
	c.mu.Unlock()
	tx.Finish(s.self)
	if tx.Token != old.record.Token && tx.Crowded() {
		c.stopIdleWatch() // The wait is over, and the client's next ticket will be far back.
	}

	sent := s.clock.Now()
	item, err := s.backend.Put(ctx, Write{
		Old: old.item, Space: c.space, Name: c.name, Data: tx.Encode(), Cached: cached,
		KeepForeign: tx.Foreign.Stamp != "", Holder: holder(tx),
	})
	if err == nil && state.TimeOf(item.Now) > s.now(before).Latest.Add(state.Skew) {
		// More time has passed than our clock has counted, as in a paused virtual machine, or the
		// last reply had an old time. The new terms then end too early. Another round extends them.
		err = ErrConflict
	}
	if err == nil || errors.Is(err, ErrConflict) {
		c.expectReply(sent)
	}
	c.recordWrite(old, tx.ID, err)
	if err != nil {
		return err
	}
	c.publish(item, tx.Record, sent)
	if old.item.Version == "" {
		s.sweeper.created(s)
	}
	return nil
}

func (c *cell) recordWrite(old *snapshot, id string, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.outdated = err != nil
	if c.failedWrites++; c.failedWrites == 1 {
		c.failingSince = time.Now()
	}
	switch {
	case err == nil:
		c.lastID, c.stray, c.failedWrites, c.longestQueue = id, nil, 0, 0
	case !errors.Is(err, ErrConflict) && !noEffect(err):
		c.stray = &old.item.Version
	}
}

// holder sums up the holds of tx for another library.
func holder(tx *state.Tx) *Holder {
	if len(tx.Holds) == 0 {
		return nil
	}
	var left time.Duration
	for _, h := range tx.Holds {
		left = max(left, tx.Left(h.Term))
	}
	first := tx.Holds[0]
	label := ownerid.Short(first.Owner)
	if c := tx.ClientOf(first.Owner); c.Host != "" {
		label = fmt.Sprintf("%s_%d_%s", c.Host, c.PID, label)
	}
	return &Holder{Label: label, Token: first.Token, Since: first.Since.Time(), Now: cmp.Or(tx.Now.Rough, tx.Now.Latest).Time(), Left: left}
}
