package inspectcmd

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/output/shardgroup"
)

// shardBatch is how many shards are read at once. An ordinary semaphore costs one batch.
const shardBatch = 16

// shardGroup returns the group whose workers have the holds hs, or nil if they are no group.
func (in *inspector) shardGroup(ctx context.Context, hs []holdfast.Holder) *shardgroup.Group {
	size := shardgroup.Size(hs)
	if size == 0 {
		return nil
	}
	holds, err := in.readShards(ctx, hs[0].Name, 0, min(size, shardBatch))
	if len(holds) == 0 { // An error may only mean that the names are too long or forbidden.
		return nil
	}
	var rest []holdfast.Holder
	if err == nil {
		rest, err = in.readShards(ctx, hs[0].Name, min(size, shardBatch), size)
	}
	if err != nil {
		in.Out.Warnf("the shards are not shown: %v", err)
		return nil
	}
	if g := shardgroup.New(hs, append(holds, rest...)); g.Likely(len(hs)) {
		return g
	}
	return nil
}

// readShards looks up each shard, because a list may be far longer, and may lack recent holds.
func (in *inspector) readShards(ctx context.Context, group string, from, to int) ([]holdfast.Holder, error) {
	holds := make([][]holdfast.Holder, to-from)
	reads, ctx := errgroup.WithContext(ctx)
	reads.SetLimit(shardBatch)
	for i := 0; i < len(holds) && ctx.Err() == nil; i++ {
		reads.Go(func() (err error) {
			if holds[i], err = in.Store.Client.HoldersOf(ctx, shardgroup.Name(group, from+i)); errors.Is(err, holdfast.ErrKind) {
				return nil // other data, so nobody serves the shard
			}
			return err
		})
	}
	err := reads.Wait()
	return slices.Concat(holds...), err
}
