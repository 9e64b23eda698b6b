package transport

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// A Need says how much must be known about a node before a request can be sent.
type Need int

const (
	// NeedAddress never causes a handshake.
	NeedAddress Need = iota
	// NeedClock requires an estimate of the server's time. Renewals and releases use it,
	// so that they do not wait for a handshake that is stuck on a dead connection.
	NeedClock
	// NeedHandshake requires a handshake that is still valid. Acquires use it.
	NeedHandshake
	// NeedOwnHandshake requires a new handshake for this key. Behind a proxy, that loads
	// the batch script into the key's shard.
	NeedOwnHandshake
)

// Route returns the node that serves key and calls Prepare on it. If Prepare fails,
// Route returns both the node and the error.
func (t *Transport) Route(ctx context.Context, key string, need Need) (*Node, error) {
	n, err := t.locate(ctx, key)
	if err == nil {
		err = t.Prepare(ctx, n, key, need)
	}
	return n, err
}

// Prepare performs a handshake with n, the node of key, unless need is already met.
func (t *Transport) Prepare(ctx context.Context, n *Node, key string, need Need) error {
	if need == NeedAddress || need == NeedClock && n.Clock.isKnown() {
		return nil
	}
	if need != NeedOwnHandshake && t.handshakeValid(n) {
		return nil
	}
	_, err := t.repeatOnNewMaster(ctx, func() (*masterState, error) {
		if need == NeedOwnHandshake {
			return t.handshake(ctx, n, key)
		}
		return nil, t.ensureHandshake(ctx, n, key)
	})
	return t.retryIfReplaced(ctx, n, rediserr.NotSent(err))
}

// locate returns the node that serves key according to the client's slot map.
func (t *Transport) locate(ctx context.Context, key string) (*Node, error) {
	if t.single != nil {
		return t.single, nil
	}
	if n := t.cluster.hintFor(key); n != nil {
		return n, nil
	}
	lookup := func(ctx context.Context) (dial.Client, error) { return t.cluster.masterFor(ctx, key) }
	var rdb dial.Client
	var err error
	if t.cluster.mapLoaded.Load() {
		rdb, err = lookup(ctx)
		err = t.handleError(err)
	} else {
		rdb, err = t.Do(ctx, func(ctx context.Context) (dial.Client, error) { return untilSeedAnswers(ctx, lookup) })
	}
	if err != nil {
		return nil, rediserr.NotSent(err)
	}
	t.cluster.mapLoaded.Store(true)
	return t.cluster.nodeFor(rdb), nil
}

// A Master is a server as the doctor addresses it.
type Master struct {
	Addr   string // empty if the client does not reveal it
	Client dial.Client
}

// Masters returns the masters, sorted by address. A wrapped client counts as one.
func (t *Transport) Masters(ctx context.Context, timeout time.Duration) ([]Master, error) {
	if t.cluster == nil {
		t.purgeForRead(ctx, t.single)
		m := Master{Client: t.rdb}
		if o := dial.OptionsOf(t.single.rdb); o != nil {
			m.Addr = o.Addr
		}
		return []Master{m}, nil
	}
	return t.DoWithin(ctx, timeout, t.loadMasters)
}
