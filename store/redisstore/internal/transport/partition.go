package transport

import (
	"context"
	"slices"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"
)

// MaxKeys limits the number of locks or records in one request. A few hundred block the
// server for less than a millisecond.
const MaxKeys = 500

// Partition divides keys by node, and each node's keys into groups that one script can
// handle: at most MaxKeys keys, all in one cluster slot. Groups hold indexes into keys.
func (t *Transport) Partition(ctx context.Context, keys []string) (map[*Node][][]int, error) {
	byNode := make(map[*Node][][]int)
	for _, g := range t.groupKeys(keys) {
		n, err := t.locate(ctx, keys[g[0]])
		if err != nil {
			return nil, err
		}
		byNode[n] = slices.AppendSeq(byNode[n], slices.Chunk(g, MaxKeys))
	}
	return byNode, nil
}

// groupKeys returns the indexes of the keys that can share a script, in their order.
func (t *Transport) groupKeys(keys []string) (groups [][]int) {
	groupOf, sharded := make(map[int]int), t.single != nil && t.single.Sharded()
	for i, key := range keys {
		place := 0
		switch {
		case t.cluster != nil:
			place = int(keyspace.Slot(key))
		case sharded: // a proxy need not assign keys by cluster slot
			place = i
		}
		g, ok := groupOf[place]
		if !ok {
			g = len(groups)
			groupOf[place], groups = g, append(groups, nil)
		}
		groups[g] = append(groups[g], i)
	}
	return groups
}

// Pipelines packs the groups of one node into pipelines of at most MaxKeys keys.
func Pipelines(groups [][]int) (pipelines [][][]int) {
	n := 0
	for _, g := range groups {
		if n += len(g); n > MaxKeys || pipelines == nil {
			pipelines, n = append(pipelines, nil), len(g)
		}
		last := len(pipelines) - 1
		pipelines[last] = append(pipelines[last], g)
	}
	return pipelines
}
