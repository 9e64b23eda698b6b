package redisstore

import "github.com/holdfast-go/holdfast/store/redisstore/internal/keyspace"

// Shards implements driver.Sharder. In a cluster, each node has its own epoch, and each slot
// can move to another node.
func (s *Store) Shards() int {
	if s.transport.IsCluster() || s.transport.HidesServers() {
		return keyspace.Slots
	}
	return 1
}

// Shard implements driver.Sharder.
func (s *Store) Shard(name string) int {
	return int(keyspace.Slot(s.keys.Lock(name))) % s.Shards()
}
