package transport

import (
	"context"
	"errors"
	"fmt"
	"iter"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/store/internal/standin"
	"github.com/holdfast-go/holdfast/store/internal/storeutil"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// RestartPause is how long a server grants nothing after it may have lost holds. Their holders
// return within that time and place stand-ins; see package standin.
const RestartPause = standin.Prolongation

// A Life is the time in which a server has kept its data, as far as clients can tell. It ends with
// a restart, a promotion or a flush. life.lua keeps its record, and batch.lua grants only if
// that record is the one that the client expects.
type Life struct {
	ID       string
	Channel  string    // on which a client that finds a new life calls the holders
	Found    time.Time // when this client learned of it
	PauseEnd time.Time // nothing is granted before

	key, record string
	hiddenUntil time.Time // see hidden

	outdated atomic.Bool // the server may have another record
	missed   atomic.Bool // batch.lua has seen another
}

// Paused reports whether the server must grant nothing yet.
func (l *Life) Paused() bool { return !l.PauseEnd.IsZero() && time.Now().Before(l.PauseEnd) }

// hidden reports whether batch.lua has recently failed to see the record, which is then on another shard.
func (l *Life) hidden() bool { return !l.hiddenUntil.IsZero() && time.Now().Before(l.hiddenUntil) }

// A lifeRecord is the parsed record of life.lua.
type lifeRecord struct {
	text, id   string
	since, end int64 // in server milliseconds
	tentative  bool
}

// parseLife returns a record without an ID if the text is malformed.
func parseLife(text string) lifeRecord {
	r, run := lifeRecord{text: text, tentative: strings.HasSuffix(text, "?")}, ""
	if _, err := fmt.Sscanf(text, "%s %d %d", &run, &r.since, &r.end); err == nil {
		r.id = run + " " + strconv.FormatInt(r.since, 10)
	}
	return r
}

// KnownLife returns the life of n, or nil if that needs a request.
func (n *Node) KnownLife() *Life {
	if l := n.life.Load(); l != nil && !l.outdated.Load() {
		return l
	}
	return nil
}

// LatestLife returns the life that n had last, which may have ended. It is nil before the first.
func (n *Node) LatestLife() *Life { return n.life.Load() }

// Prolong implements standin.Server.Prolong. It requires that n has had a life.
func (t *Transport) Prolong(ctx context.Context, n *Node) (*Life, error) {
	old := n.life.Load()
	r, now, err := t.runLife(ctx, n, n.last.Load(), old.key, standin.MaxPause)
	if err != nil {
		return nil, err
	}
	return t.setLife(n, &Life{key: old.key, hiddenUntil: old.hiddenUntil}, r, now), nil
}

// Life returns the life of n. It requires NeedHandshake. Concurrent callers share one request.
func (t *Transport) Life(ctx context.Context, n *Node) (*Life, error) {
	if l := n.KnownLife(); l != nil {
		return l, nil
	}
	select {
	case n.settling <- struct{}{}:
		defer func() { <-n.settling }()
	case <-ctx.Done():
		return nil, rediserr.Queued(ctx.Err())
	}
	l, err := t.settle(ctx, n)
	return l, t.retryIfReplaced(ctx, n, rediserr.NotSent(err))
}

// LifeEnded handles a reply of batch.lua that has not found the record of l.
func (n *Node) LifeEnded(l *Life) {
	l.missed.Store(true)
	if !l.outdated.Swap(true) {
		n.master.Store(nil)
	}
}

// noteLife compares the life of n with the record that the handshake of m has read. That usually
// saves the request of settle.
func (t *Transport) noteLife(n *Node, m, previous *masterState) {
	if previous != nil && m.differsFrom(&previous.serverStatus) {
		inUse := time.Since(previous.started) < restartMemory
		n.restarted.Store(inUse || m.startedRecently())
	}
	old, r, now := n.life.Load(), parseLife(m.lifeRecord), m.micros/1000
	ofThisRun := r.id != "" && strings.HasPrefix(r.id, m.run)
	if old != nil && old.record == r.text && ofThisRun && !old.outdated.Load() {
		return
	}
	// While the life is young, this client may have evidence that the record lacks.
	mayKnowMore := (old != nil || n.restarted.Load()) && now < r.since+RestartPause.Milliseconds()
	settled := r.end <= now || !r.tentative && r.end <= now+RestartPause.Milliseconds()
	news := old == nil || old.record != r.text
	switch {
	case ofThisRun && settled && news && !mayKnowMore:
		t.setLife(n, &Life{key: m.lifeKey}, r, now)
	case old != nil:
		old.outdated.Store(true)
	}
}

// settle is Life without the sharing.
func (t *Transport) settle(ctx context.Context, n *Node) (*Life, error) {
	if l := n.KnownLife(); l != nil {
		return l, nil
	}
	m := n.master.Load()
	if m == nil {
		return nil, ErrMasterChanged
	}
	old := n.life.Load()
	missed := old != nil && old.missed.Load()
	moving := ""
	for key := range t.lifeKeys(n, m.cluster) {
		r, now, err := t.awaitListeners(ctx, n, m, key)
		switch {
		case errors.Is(err, errSlotMoving):
			moving = key
			continue
		case errors.Is(err, ErrMasterChanged):
			n.master.CompareAndSwap(m, nil)
			return nil, err
		case lockerr.IsPermanentRefusal(err):
			return nil, fmt.Errorf("cannot keep the key %q, by which clients notice a restart: %w", key, err)
		case err != nil:
			return nil, err
		}
		l := &Life{key: key}
		if missed && old.record == r.text {
			l.hiddenUntil = time.Now().Add(maxHandshakeAge)
		}
		return t.setLife(n, l, r, now), nil
	}
	if moving != "" { // All locks are in that slot, and only its new node grants them. The next handshake looks again.
		l := &Life{key: moving, hiddenUntil: time.Now().Add(maxHandshakeAge)}
		return t.setLife(n, l, lifeRecord{text: "none", id: "none"}, 0), nil
	}
	t.Invalidate()
	return nil, storeutil.Temporary("the node serves no slot, as far as the client knows")
}

// setLife completes l from a record that the server had at the given time, and stores it.
func (t *Transport) setLife(n *Node, l *Life, r lifeRecord, now int64) *Life {
	l.ID, l.Channel, l.record, l.Found = r.id, t.holdersChannel(l.key), r.text, time.Now()
	if r.end > now && !t.config.NoPause {
		l.PauseEnd = l.Found.Add(time.Duration(r.end-now) * time.Millisecond)
	}
	old := n.life.Load()
	if old != nil && old.ID == l.ID {
		l.Found = old.Found
	}
	n.life.Store(l)
	n.restarted.Store(false)
	if old == nil || old.ID != l.ID {
		t.config.OnNewLife()
	}
	return l
}

// holdersChannel returns the channel that belongs to a life's key. Unlike keys, channels are common
// to all databases.
func (t *Transport) holdersChannel(key string) string {
	if o := dial.OptionsOf(t.rdb); o != nil && o.DB != 0 {
		return key + ":" + strconv.Itoa(o.DB)
	}
	return key
}

// listenerPatience is how long a client that holds nothing gets to unsubscribe after a flush.
const listenerPatience = 250 * time.Millisecond

// awaitListeners runs life.lua, and again while the pause may turn out to be needless.
func (t *Transport) awaitListeners(ctx context.Context, n *Node, m *masterState, key string) (r lifeRecord, now int64, err error) {
	deadline, limited := ctx.Deadline()
	for delay := time.Millisecond; ; delay *= 2 {
		sent := time.Now()
		r, now, err = t.runLife(ctx, n, m, key, 0)
		if err != nil || !r.tentative || t.config.NoPause || now >= r.since+listenerPatience.Milliseconds() {
			return r, now, err
		}
		if limited && time.Until(deadline) < 4*(delay+time.Since(sent)) || t.tasks.Sleep(ctx, delay) != nil {
			return r, now, nil
		}
	}
}

var errSlotMoving = errors.New("the slot is moving")

// runLife runs life.lua once, and returns the record and the server's time in milliseconds. It
// prolongs a pause up to the length limit.
func (t *Transport) runLife(ctx context.Context, n *Node, m *masterState, key string, limit time.Duration) (lifeRecord, int64, error) {
	evidence, otherRun := "lost", ""
	if !n.restarted.Load() {
		evidence = t.config.HeldLife(n)
	}
	if m.startedRecently() {
		otherRun = "1"
	}
	// Each record has a script of its own, because other databases and prefixes have other clients.
	life := script.Life.PinnedTo(m.run + " " + strconv.Quote(t.holdersChannel(key)))
	call := func(unseen string) Call {
		args := []any{n.Clock.Now(), m.run, t.holdersChannel(key), evidence, otherRun, unseen, RestartPause.Milliseconds(), limit.Milliseconds()}
		return Call{Script: life, Keys: []string{key}, Args: args}
	}
	moving := false
	value, err := t.Do(ctx, func(ctx context.Context) (any, error) {
		t.purge(ctx, n, key)
		var cmd *redis.Cmd
		send := func() error { return n.rdb.Process(ctx, noRetryCmd{cmd}) }
		err := t.onOpenConn(ctx, n, key, func() error {
			if !m.promoted && (m.latestStart == 0 || !m.startedRecently()) {
				cmd = call("").eval(ctx)
				return send()
			}
			// The server may have lost the record, or never received it. A flush leaves scripts alone,
			// so this one is missing only if no client has been here since the start or the promotion.
			cmd = call("").evalSHA(ctx)
			if err := send(); !redis.HasErrorPrefix(err, "NOSCRIPT") {
				return err
			}
			cmd = call("1").eval(ctx)
			return send()
		})
		switch {
		case fromReplica(err):
			n.leaveReplica()
			return nil, ErrMasterChanged
		case t.cluster != nil && redis.HasErrorPrefix(err, "ASK "):
			moving = true
			return nil, nil
		}
		return cmd.Val(), err
	})
	if err := n.observe(ctx, err); err != nil {
		return lifeRecord{}, 0, err
	}
	if moving {
		return lifeRecord{}, 0, errSlotMoving
	}
	reply := script.NewReply(value)
	r, now := parseLife(reply.Text(0)), reply.Int(1)
	if r.id == "" {
		return r, 0, reply.Unexpected()
	}
	return r, now, reply.Err()
}

// firstLifeKey returns the first of lifeKeys, or "" if there is none.
func (t *Transport) firstLifeKey(n *Node) string {
	for key := range t.lifeKeys(n, true) {
		return key
	}
	return ""
}

// lifeKeys returns the keys at which n can keep its life's record, in the order in which all
// clients try them.
func (t *Transport) lifeKeys(n *Node, cluster bool) iter.Seq[string] {
	return func(yield func(string) bool) {
		first := t.config.Keys.Life(0)
		oneSlot := keyspace.HashTag(first) == keyspace.HashTag(t.config.Keys.Life(1))
		if !cluster || t.cluster == nil || oneSlot {
			yield(first)
			return
		}
		masterFor := func(key string) (dial.Client, error) { return t.cluster.masterFor(context.Background(), key) } // the slot map is loaded
		// A replaced master would cost the whole search.
		if len(withoutSlots([]dial.Client{n.rdb}, masterFor)) > 0 {
			return
		}
		addr := dial.OptionsOf(n.rdb).Addr
		for i := range 16 * keyspace.Slots { // enough to reach every slot
			key := t.config.Keys.Life(i)
			master, err := masterFor(key)
			if err != nil || dial.OptionsOf(master).Addr == addr && !yield(key) {
				return
			}
		}
	}
}
