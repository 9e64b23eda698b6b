// Package keyspace defines the key names, channel names and lock values in Redis.
// They are a stored format: other versions and other libraries depend on them.
package keyspace

import (
	"hash/crc32"
	"strconv"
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
	return string(k.appendCounter(make([]byte, 0, bufferSize), name))
}

// Channel returns the channel on which a lock's releases are published.
func (k Keys) Channel(name string) string {
	return string(k.appendChannel(make([]byte, 0, bufferSize), name))
}

// Queue returns the key of a lock's queue.
func (k Keys) Queue(name string) string {
	return string(k.appendQueue(make([]byte, 0, bufferSize), name))
}

// Stem returns the start of the keys that Holdfast adds to a read-write lock or a
// semaphore. No key has that name.
func (k Keys) Stem(name string) string { return LockKeys{Queue: k.Queue(name)}.Stem() }

// Waiters returns the key with the notes of the owners that wait for a lock without a ticket.
func (k Keys) Waiters(name string) string { return k.Stem(name) + "waiters" }

// Trace returns the key that ends staying out after a loss of data. trace.lua derives it from Queue.
func (k Keys) Trace(name string) string { return k.Stem(name) + "trace" }

// Claim returns the key of a lock's claim on a quorum node. propose.lua derives it from Counter.
func (k Keys) Claim(name string) string { return k.Stem(name) + "claim" }

// Line returns the key of a lock's line on a quorum node. Its channels start with the same text.
func (k Keys) Line(name string) string { return k.private(name, "line") }

// RWChannel returns the channel on which Redisson publishes the releases of a read-write lock.
func (k Keys) RWChannel(name string) string {
	return string(k.appendTagged(append(make([]byte, 0, bufferSize), "redisson_rwlock:"...), "", name))
}

// LockKeys are the keys and the channel of one lock.
type LockKeys struct{ Lock, Counter, Queue, Channel string }

// Stem is like [Keys.Stem].
func (k LockKeys) Stem() string { return strings.TrimSuffix(k.Queue, "queue") }

// bufferSize is enough to build the keys of a typical lock on the stack.
const bufferSize = 384

// All returns the results of Lock, Counter, Queue and Channel with one allocation.
func (k Keys) All(name string) LockKeys {
	lock := k.appendLock(make([]byte, 0, bufferSize), name)
	counter := k.appendCounter(lock, name)
	queue := k.appendQueue(counter, name)
	all := string(k.appendChannel(queue, name))
	return LockKeys{all[:len(lock)], all[len(lock):len(counter)], all[len(counter):len(queue)], all[len(queue):]}
}

// Mark returns the key of the server's token mark, which outlasts the counters.
func (k Keys) Mark() string { return k.Prefix + "{hf:mark}" }

// ClientIndex returns the key of the sorted set of client IDs.
func (k Keys) ClientIndex() string { return k.Prefix + "{hf:clients}" }

// Client returns the key of a client's record. The channel of the same name notifies
// the client of revocations.
func (k Keys) Client(id string) string { return k.ClientIndex() + ":" + id }

// Value returns the key of a name's value. Writes are published on the channel of the
// same name.
func (k Keys) Value(name string) string { return k.private(name, "value") }

// ValueIndex returns the key of the sorted set of names that have values.
func (k Keys) ValueIndex() string { return k.Prefix + "{hf:values}" }

// LatchRound returns the key of a latch's round. The latch itself is at the key of the lock.
func (k Keys) LatchRound(name string) string { return k.private(name, "round") }

// LatchOpened returns the key that shows that a latch has opened.
func (k Keys) LatchOpened(name string) string { return k.private(name, "opened") }

// LatchStamps returns the key of the stamps of a latch's latest rounds.
func (k Keys) LatchStamps(name string) string { return k.private(name, "stamps") }

// StampsIndex returns the key of the sorted set of the LatchStamps keys that have no TTL.
func (k Keys) StampsIndex() string { return k.Prefix + "{hf:stamps}" }

// LatchUpdate returns the key that records one update of a latch.
func (k Keys) LatchUpdate(name string, id int64) string {
	return k.private(name, "update:"+strconv.FormatInt(id, 10))
}

// LatchChannel returns the channel on which a latch's opening and closing are published.
// Redisson's always adds braces, so with a hash tag it is in another slot of a cluster.
func (k Keys) LatchChannel(name string, cluster bool) string {
	if !k.RedissonChannel || cluster && k.tagged(name) {
		return k.LatchRound(name)
	}
	return "redisson_countdownlatch__channel__{" + k.Lock(name) + "}"
}

// LatchIndex returns the key of the sorted set of closed latches.
func (k Keys) LatchIndex() string { return k.Prefix + "{hf:latches}" }

// private returns a key in the slot of a name that no other name shares. The names "a" and
// "{a}" have the same stem.
func (k Keys) private(name, suffix string) string {
	if k.tagged(name) {
		suffix = "tagged:" + suffix
	}
	return k.Stem(name) + suffix
}

// tagged reports whether the key of a lock has a hash tag.
func (k Keys) tagged(name string) bool {
	return strings.Contains(k.Prefix, "{") || strings.Contains(name, "{")
}

// NodeRecord returns the key of a quorum node's voting state.
func (k Keys) NodeRecord() string { return k.Prefix + "{hf:node}" }

// GroupMarks returns the key of a quorum node's highest token for each group of locks.
func (k Keys) GroupMarks() string { return k.NodeRecord() + ":marks" }

// Group returns the field of a lock in GroupMarks. It ignores hash tags, which many locks
// may share.
func Group(name string) uint32 { return crc32.ChecksumIEEE([]byte(name)) % 4096 }

// Epoch returns the key of a replicated server's epoch.
func (k Keys) Epoch() string { return k.Prefix + "{hf:epoch}" }

// Life returns a key for the record of a server's life. The first is in the slot of Epoch. A node of a
// cluster uses the first that it serves.
func (k Keys) Life(i int) string {
	if i == 0 {
		return k.Epoch() + ":life"
	}
	return k.Prefix + "{hf:" + strconv.Itoa(i) + "}:life"
}

// Removal returns the key that notes that an operator has removed a hold. standin.lua derives it from Queue.
func (k Keys) Removal(name, owner string) string { return k.Stem(name) + "removed:" + owner }

// ValueShadow returns the key of the copy of a value on a server that evicts.
func (k Keys) ValueShadow(name string) string { return k.Value(name) + ":shadow" }

// ShadowIndex returns the key of the sorted set of a server's shadows.
func (k Keys) ShadowIndex() string { return k.Prefix + "{hf:shadows}" }

// SlotShadowIndex is like ShadowIndex, for the shadows in the slot of key.
func (k Keys) SlotShadowIndex(key string) string {
	return k.Prefix + "{" + TagFor(Slot(key)) + "}:hf:shadows"
}

func (k Keys) appendLock(b []byte, name string) []byte {
	return append(append(b, k.Prefix...), name...)
}

func (k Keys) appendCounter(b []byte, name string) []byte {
	if k.RedissonCounter {
		return k.appendTagged(append(b, "redisson_lock_token:"...), "", name)
	}
	return append(k.appendTagged(b, k.Prefix, name), ":hf:token"...)
}

func (k Keys) appendChannel(b []byte, name string) []byte {
	if k.RedissonChannel {
		return k.appendTagged(append(b, "redisson_lock__channel:"...), "", name)
	}
	return append(k.appendTagged(b, k.Prefix, name), ":hf:free"...)
}

func (k Keys) appendQueue(b []byte, name string) []byte {
	return append(k.appendTagged(b, k.Prefix, name), ":hf:queue"...)
}

// appendTagged appends text that selects the slot of a lock: its key if that has a hash
// tag, and otherwise prefix and the key in braces.
func (k Keys) appendTagged(b []byte, prefix, name string) []byte {
	if k.tagged(name) {
		return k.appendLock(b, name)
	}
	b = append(append(b, prefix...), '{')
	return append(k.appendLock(b, name), '}')
}
