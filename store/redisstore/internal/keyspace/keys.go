// Package keyspace defines the key names, channel names and lock values in Redis.
// They are a stored format: other versions and other libraries depend on them.
package keyspace

import (
	"hash/crc32"
	"strings"
)

// Keys builds key and channel names. A lock's counter, queue and channel are in the same
// cluster slot as the lock. Every name starts with Prefix, except Redisson's.
type Keys struct {
	Prefix          string
	RedissonCounter bool // share the token counter of Redisson's fenced lock
	RedissonChannel bool // publish releases on Redisson's channel
}

// Lock returns the key of a lock.
func (k Keys) Lock(name string) string { return k.Prefix + name }

// Counter returns the key of a lock's token counter.
func (k Keys) Counter(name string) string {
	if k.RedissonCounter {
		return redissonKey("redisson_lock_token", k.Lock(name))
	}
	return k.sameSlot(name, "token")
}

// Channel returns the channel on which a lock's releases are published.
func (k Keys) Channel(name string) string {
	if k.RedissonChannel {
		return redissonKey("redisson_lock__channel", k.Lock(name))
	}
	return k.sameSlot(name, "free")
}

// Queue returns the key of a lock's queue.
func (k Keys) Queue(name string) string { return k.sameSlot(name, "queue") }

// Mark returns the key of the server's token mark, which outlasts the counters.
func (k Keys) Mark() string { return k.Prefix + "{hf:mark}" }

// ClientIndex returns the key of the sorted set of client IDs.
func (k Keys) ClientIndex() string { return k.Prefix + "{hf:clients}" }

// Client returns the key of a client's record. The channel of the same name notifies
// the client of revocations.
func (k Keys) Client(id string) string { return k.ClientIndex() + ":" + id }

// NodeRecord returns the key of a quorum node's voting state.
func (k Keys) NodeRecord() string { return k.Prefix + "{hf:node}" }

// GroupMarks returns the key of a quorum node's highest token for each group of locks.
func (k Keys) GroupMarks() string { return k.NodeRecord() + ":marks" }

// Group returns the field of a lock in GroupMarks. It ignores hash tags, which many locks
// may share.
func Group(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) % 4096 }

// Epoch returns the key of a replicated server's epoch.
func (k Keys) Epoch() string { return k.Prefix + "{hf:epoch}" }

// sameSlot returns a name that ends in suffix and is in the slot of the lock.
func (k Keys) sameSlot(name, suffix string) string {
	lock := k.Lock(name)
	if strings.Contains(lock, "{") {
		return lock + ":hf:" + suffix
	}
	return k.Prefix + "{" + lock + "}:hf:" + suffix
}

// redissonKey is Redisson's equivalent of sameSlot.
func redissonKey(prefix, lock string) string {
	if strings.Contains(lock, "{") {
		return prefix + ":" + lock
	}
	return prefix + ":{" + lock + "}"
}
