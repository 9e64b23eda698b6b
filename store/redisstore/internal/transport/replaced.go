package transport

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A masterList is a recent list of a cluster's masters, which failed requests share.
type masterList struct {
	loading chan struct{} // semaphore that guards the fields below
	masters []Master      // empty if the load failed
	loaded  time.Time
}

const (
	masterListTTL     = 200 * time.Millisecond
	masterListTimeout = time.Second
)

// retryIfReplaced makes err temporary if n is unreachable and no longer a master of the cluster.
// An idle client has an old slot map, and a dead node cannot redirect it. The check reloads
// that map, so the engine's retry reaches the new master.
func (t *Transport) retryIfReplaced(ctx context.Context, n *Node, err error) error {
	if t.cluster == nil || !errors.Is(err, driver.ErrUnavailable) || ctx.Err() != nil {
		return err
	}
	masters := t.ReloadMasters(ctx)
	if len(masters) == 0 || slices.ContainsFunc(masters, func(m Master) bool { return m.Client == n.rdb }) {
		return err
	}
	return fmt.Errorf("%w %w: the node is no longer a master", driver.ErrUnavailable, driver.ErrTemporary)
}

// ReloadMasters reloads a cluster's slot map unless it has just done so, and returns the masters or nil.
// Unlike the reloads of go-redis, it does not wait for a silent node.
func (t *Transport) ReloadMasters(ctx context.Context) []Master {
	list := &t.cluster.recent
	select {
	case list.loading <- struct{}{}:
		defer func() { <-list.loading }()
	case <-ctx.Done():
		return nil
	}
	if time.Since(list.loaded) > masterListTTL {
		list.masters, _ = t.DoWithin(ctx, masterListTimeout, t.loadMasters)
		list.loaded = time.Now()
	}
	return list.masters
}
