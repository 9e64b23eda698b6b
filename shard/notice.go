package shard

import (
	"context"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A notice tells the group what a worker's permit cannot show. It is a hold on the semaphore
// GROUP/notices, with this number of permits.
type notice int

const (
	aside   notice = 1 // the worker leaves, or offers a failing shard, so it does not count
	untried notice = 2 // it has had no shard for long enough, so it still counts as a newcomer
)

// post shows a notice until ctx ends.
func (g *Group) post(ctx context.Context, n notice) {
	// With this TTL, the notice outlasts the permit if the worker is killed.
	notices := g.locks.Semaphore(g.name+"/notices", holdfast.MaxLimit, &holdfast.SemaphoreOptions{TTL: 2 * g.opts.TTL})
	for alive := true; alive; alive = g.pause(ctx) {
		err := notices.TryDo(ctx, int(n), func(ctx context.Context, _ *holdfast.Lease) error { <-ctx.Done(); return nil })
		if err != nil && ctx.Err() == nil {
			g.opts.Logger.Debug("a notice to the shard group has failed", "error", err)
		}
	}
}

func (g *Group) readNotices(ctx context.Context) ([]holdfast.Holder, error) {
	holds, err := g.locks.HoldersOf(ctx, g.name+"/notices")
	if lockerr.IsPermanent(err) {
		return nil, nil // The group also works if that name is too long, forbidden or in other use.
	}
	return holds, err
}
