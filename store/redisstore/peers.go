package redisstore

import (
	"context"
	"strings"
	"time"
)

// pythonPrefix is the key prefix of python-redis-lock.
const pythonPrefix = "lock:"

// wakePeers wakes another library's waiters in the way that library does. It ignores
// errors: the lock is already released, and those waiters retry after their own timeout.
func (s *Store) wakePeers(ctx context.Context, lock string) {
	if s.options.Peers == AnyPeers || s.options.Peers == NoPeers {
		return
	}
	pipe := s.rdb.TxPipeline() // a transaction, so that the list never exists without a TTL
	switch s.options.Peers {
	case PythonRedisLockPeers:
		signal := "lock-signal:" + strings.TrimPrefix(lock, pythonPrefix)
		pipe.Del(ctx, signal)
		pipe.LPush(ctx, signal, 1)
		pipe.PExpire(ctx, signal, time.Second)
	case SpringPeers:
		registryKey := strings.TrimSuffix(s.options.Prefix, ":")
		pipe.Publish(ctx, registryKey+"-channel:"+lock, lock)
	}
	_, _ = s.transport.Do(ctx, pipe.Exec)
}

// peersMayPoll reports whether other libraries may wait without subscribing and release
// without publishing.
func (s *Store) peersMayPoll() bool {
	return s.options.Layout == StringLayout && s.options.Peers != NoPeers
}
