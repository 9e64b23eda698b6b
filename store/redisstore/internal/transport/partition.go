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
	var groups [][]int
	switch {
	case t.cluster != nil:
		groups = groupBySlot(keys)
	case t.single.Sharded(): // a proxy need not assign keys by cluster slot
		for i := range keys {
			groups = append(groups, []int{i})
		}
	case len(keys) > 0:
		all := make([]int, len(keys))
		for i := range all {
			all[i] = i
		}
		groups = [][]int{all}
	}
	byNode := make(map[*Node][][]int)
	for _, g := range groups {
		n, err := t.locate(ctx, keys[g[0]])
		if err != nil {
			return nil, err
		}
		byNode[n] = slices.AppendSeq(byNode[n], slices.Chunk(g, MaxKeys))
	}
	return byNode, nil
}

func groupBySlot(keys []string) (groups [][]int) {
	groupOf := make(map[uint16]int)
	for i, key := range keys {
		slot := keyspace.Slot(key)
		g, ok := groupOf[slot]
		if !ok {
			g = len(groups)
			groupOf[slot], groups = g, append(groups, nil)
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
