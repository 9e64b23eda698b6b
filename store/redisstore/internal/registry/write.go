package registry

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

const (
	// flushInterval is the period of flushLoop and the age at which a hold is listed.
	flushInterval = 400 * time.Millisecond
	// refreshInterval is how often an unchanged record is rewritten.
	refreshInterval = 10 * time.Second
	// recordMargin is how much longer a record lasts than the holds that it must name. Those may be
	// acquired or renewed until the next write.
	recordMargin = 3 * refreshInterval
	// maxCoveredTTL limits how long the record of a killed client outlasts it for the sake of holds
	// that may not exist. A longer hold prolongs the record when it is listed.
	maxCoveredTTL = 24 * time.Hour

	// writeRate limits the average bytes per second for a large record that keeps
	// changing. Changes wait while the writes are more than maxBacklog ahead of it.
	writeRate  = 256 << 10
	maxBacklog = 20 * time.Second
	// maxPiggybackHolds keeps a large record from delaying an acquire.
	maxPiggybackHolds = 1000
)

// Piggyback returns a call that writes the record and is sent with an acquire of name on n.
// It returns nil unless the client is new, has been idle for long, or has never asked for such a
// long TTL. If the transport cannot combine the calls, Piggyback writes the record in the background instead.
func (r *Registry) Piggyback(n *transport.Node, name string, ttl time.Duration) *transport.Call {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.longestTTL = max(r.longestTTL, min(ttl, maxCoveredTTL))
	if r.coversNewHold() {
		return nil
	}
	if r.config.Transport.CanPiggyback() && len(r.holds) <= maxPiggybackHolds {
		s := r.snapshot(n)
		s.record.Wanted, r.wanted[name] = append(s.record.Wanted, name), true // saves a write if the call has to wait
		c, _ := r.writeCall(n, s)
		return &c
	}
	r.markWritten()
	r.config.Tasks.Go(func() { r.write(r.config.Tasks.Context(), r.snapshot) })
	return nil
}

// coversNewHold reports whether the record would name a hold until it expires, if the client died
// right after the grant. The caller must hold r.mu.
func (r *Registry) coversNewHold() bool {
	if r.writtenAt.IsZero() {
		return false
	}
	return r.paused || time.Since(r.writtenAt) < 2*refreshInterval && time.Until(r.lastsUntil) > r.longestTTL+refreshInterval/2
}

// markWritten returns the TTL of a record that is about to be written. The caller must hold r.mu.
func (r *Registry) markWritten() time.Duration {
	ttl := r.recordTTL()
	r.writtenAt = time.Now()
	r.lastsUntil = r.writtenAt.Add(ttl)
	return ttl
}

// activate starts the periodic flushes. The caller must hold r.mu.
func (r *Registry) activate() {
	if r.quietUntil = (time.Time{}); r.active {
		return
	}
	r.active = true
	if !r.started {
		r.started = r.config.Tasks.Go(r.flushLoop)
	}
	task.Signal(r.wakeup)
}

// flushLoop updates the record every flushInterval while the registry is active. It ends when the
// client neither holds nor waits.
func (r *Registry) flushLoop() {
	ctx := r.config.Tasks.Context()
	timer := time.NewTimer(flushInterval)
	defer timer.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-r.wakeup:
		case <-timer.C:
			r.config.OnTick()
			if !r.flush(ctx) && r.deactivateIfIdle(timer) {
				if !r.keepFlushing() {
					r.config.OnTick()
					return
				}
				continue
			}
		}
		timer.Reset(flushInterval)
	}
}

// flush writes the record if that is due, and reports whether it was. The ticks go on meanwhile,
// because the write may hang on a server that has been replaced.
func (r *Registry) flush(ctx context.Context) bool {
	written := make(chan bool, 1)
	if !r.config.Tasks.Go(func() { written <- r.write(ctx, r.update) }) {
		return false
	}
	for {
		select {
		case ok := <-written:
			return ok
		case <-time.After(flushInterval):
			r.config.OnTick()
		}
	}
}

func (r *Registry) keepFlushing() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.started = r.active || r.inUse()
	return r.started
}

// inUse reports whether the client holds or waits. The caller must hold r.mu.
func (r *Registry) inUse() bool { return len(r.holds) > 0 || len(r.waiters) > 0 }

// deactivateIfIdle ends the periodic flushes unless they have work. For a client whose holds and
// waits are on record, it sets the timer to the next refresh or expiry, because a machine may run
// thousands of those.
func (r *Registry) deactivateIfIdle(timer *time.Timer) (idle bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	inUse := r.inUse()
	changing := len(r.holds) > 0 && r.quietUntil.IsZero()
	r.active = changing || r.dirty || r.hasNewWait() || inUse && r.config.Transport.MayFailOver()
	if !r.active && inUse {
		next := r.writtenAt.Add(refreshInterval)
		if len(r.holds) > 0 {
			next = clock.Earlier(next, r.quietUntil)
		}
		timer.Reset(max(time.Until(next), flushInterval))
	}
	return !r.active
}

// write calls build with r.mu held and writes the result. It returns false only
// if there is nothing to write.
func (r *Registry) write(ctx context.Context, build func(*transport.Node) *snapshot) bool {
	ctx, cancel := context.WithTimeout(ctx, task.Timeout)
	defer cancel()
	t := r.config.Transport
	n, err := t.Route(ctx, r.config.Keys.ClientIndex(), transport.NeedClock)
	if err != nil {
		return !r.giveUpIfUnused()
	}
	select {
	case r.writing <- struct{}{}:
		defer func() { <-r.writing }()
	case <-ctx.Done():
		return true
	}
	r.mu.Lock()
	s := build(n)
	r.mu.Unlock()
	if s == nil {
		return false
	}
	c, size := r.writeCall(n, s) // outside r.mu, because a large record takes milliseconds
	r.countWrite(size)
	// A client that only waits sends nothing else. This handshake finds out that its master
	// has gained a replica, and then needs watching.
	_ = t.Prepare(ctx, n, r.config.Keys.ClientIndex(), transport.NeedHandshake)
	// A failed write waits for the next refresh, so that a server that rejects records
	// does not receive one every flushInterval.
	_, _ = t.Run(ctx, c)
	return true
}

// giveUpIfUnused leaves the record to expire if the client neither holds nor waits, and reports
// whether it did. The server may stay out of reach, as when the user has closed the Redis client.
func (r *Registry) giveUpIfUnused() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	for owner, h := range r.holds {
		if time.Now().After(h.expires) {
			r.remove(owner)
		}
	}
	if r.inUse() {
		return false
	}
	r.watchRevocations(false)
	r.dirty = false
	return true
}

// update lists the holds that are old enough and removes expired ones. It returns the
// record to write, or nil if none is due. The caller must hold r.mu.
func (r *Registry) update(n *transport.Node) *snapshot {
	now := time.Now()
	if !now.Before(r.quietUntil) {
		r.watchRevocations(r.listHolds(now))
	}
	holding := r.revocations != nil
	r.dirty = r.dirty || r.hasNewWait()
	stale := (holding || len(r.waiters) > 0) && now.Sub(r.writtenAt) >= refreshInterval
	throttled := r.drainedAt.Sub(now) > maxBacklog
	if !stale && (!r.dirty || throttled) {
		return nil
	}
	return r.snapshot(n)
}

// listHolds is the part of update that looks at each hold. It reports whether a listed one is not
// resting. The caller must hold r.mu.
func (r *Registry) listHolds(now time.Time) (holding bool) {
	r.quietUntil = now.Add(refreshInterval)
	for owner, h := range r.holds {
		switch {
		case now.After(h.expires):
			r.remove(owner)
			continue
		case h.listed:
		case now.Sub(h.since) >= flushInterval:
			h.listed, r.dirty = true, true
		default:
			r.quietUntil = time.Time{}
		}
		r.quietUntil = clock.Earlier(r.quietUntil, h.expires)
		holding = holding || h.listed && !h.resting
	}
	return holding
}

// watchRevocations joins or leaves this client's channel. The caller must hold r.mu.
func (r *Registry) watchRevocations(watch bool) {
	switch c := &r.config; {
	case watch && r.revocations == nil:
		r.revocations, _ = c.Subscriber.Listen(c.Keys.Client(r.client.ID), c.OnRevoke, c.OnSubscribe)
	case !watch && r.revocations != nil:
		c.Subscriber.Leave(r.revocations)
		r.revocations = nil
	}
}

// A snapshot is a record that is about to be written.
type snapshot struct {
	record clientRecord
	ttl    time.Duration
}

// snapshot returns the current record for n, and marks it as written. The caller must
// hold r.mu.
func (r *Registry) snapshot(n *transport.Node) *snapshot {
	r.dirty = false
	s := &snapshot{r.record(&n.Clock), r.markWritten()}
	s.record.Wanted = r.takeWanted()
	return s
}

// writeCall returns the call that writes s to n, and the size of the record.
func (r *Registry) writeCall(n *transport.Node, s *snapshot) (c transport.Call, size int) {
	text := s.record.encode()
	return transport.Call{
		Script: script.Record,
		Keys:   []string{r.config.Keys.Client(r.client.ID), r.config.Keys.ClientIndex()},
		Args:   []any{r.client.ID, text, s.ttl.Milliseconds(), n.Clock.Now()},
	}, len(text)
}

// countWrite counts a write of size bytes toward writeRate.
func (r *Registry) countWrite(size int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	backlog := max(time.Until(r.drainedAt), 0) + time.Duration(size)*time.Second/writeRate
	r.drainedAt = time.Now().Add(min(backlog, maxBacklog+refreshInterval))
}

// recordTTL returns a TTL that outlasts all holds, so that the locks of a crashed
// client can still be attributed to it. The caller must hold r.mu.
func (r *Registry) recordTTL() time.Duration {
	ttl := r.longestTTL
	for _, h := range r.holds {
		if h.listed {
			ttl = max(ttl, time.Until(h.expires))
		}
	}
	return ttl + recordMargin
}

// FlushRemaining lists the holds that a closing client leaves behind, and reports
// whether there are any.
func (r *Registry) FlushRemaining(ctx context.Context) bool {
	r.mu.Lock()
	remaining := false
	for _, h := range r.holds {
		if time.Now().Before(h.expires) {
			h.listed, remaining = true, true
		}
	}
	r.mu.Unlock()
	if remaining {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		r.write(ctx, r.snapshot)
	}
	return remaining
}

// Unregister deletes the record of a closing client that leaves no holds behind.
func (r *Registry) Unregister(ctx context.Context) {
	r.mu.Lock()
	written := !r.writtenAt.IsZero()
	r.mu.Unlock()
	if !written {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, time.Second)
	defer cancel()
	keys := r.config.Keys
	n, err := r.config.Transport.Route(ctx, keys.ClientIndex(), transport.NeedAddress)
	if err != nil {
		return
	}
	// On failure, the record expires.
	_ = n.Client().Eval(ctx, script.Unregister.Text(), []string{keys.Client(r.client.ID), keys.ClientIndex()}, r.client.ID)
}
