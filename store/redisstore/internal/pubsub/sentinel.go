package pubsub

import (
	"context"
	"net"
	"sync"
	"syscall"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/task"
)

// A failoverWatcher moves subscriptions to the new master after a Sentinel failover. If
// the old master is still running, it keeps its subscribers for about ten seconds,
// although nothing is published there. go-redis closes only its other connections to the
// old master. A closed connection therefore triggers a probe, and the next dial reveals
// the master's address.
type failoverWatcher struct {
	rdb *redis.Client

	mu             sync.Mutex  // guards the fields below
	sub            *Subscriber // nil once the store is closed; a user's client can outlive it
	master         string      // remote address of the latest connection
	failedOver     bool        // master has changed at least once
	probeScheduled bool        // one probe covers all connections that close before it runs
	failures       int         // consecutive failed probes; each may itself close a connection
}

// WatchFailover makes s follow Sentinel failovers if rdb is a failover client.
func (s *Subscriber) WatchFailover(rdb redis.UniversalClient) {
	if c, ok := rdb.(*redis.Client); ok && c.Options().Addr == "FailoverClient" { // the placeholder that go-redis uses
		w := &failoverWatcher{rdb: c, sub: s}
		c.AddHook(w) // hooks cannot be removed
		context.AfterFunc(s.tasks.Context(), w.detach)
		if n := c.PoolStats().TotalConns; n > 0 {
			s.tasks.Go(func() { w.pollPool(s, n) })
		}
	}
}

// pollPool detects closed connections from the pool size, until the first failover. It
// covers connections that were opened before the hook was installed.
func (w *failoverWatcher) pollPool(s *Subscriber, last uint32) {
	for !w.hasFailedOver() {
		if stopped := s.tasks.Sleep(s.tasks.Context(), checkInterval); stopped != nil {
			return
		}
		current := w.rdb.PoolStats().TotalConns
		if current < last {
			w.scheduleProbe()
		}
		last = current
	}
}

func (w *failoverWatcher) hasFailedOver() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.failedOver
}

func (w *failoverWatcher) detach() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.sub = nil
}

// ProcessHook implements redis.Hook.
func (w *failoverWatcher) ProcessHook(next redis.ProcessHook) redis.ProcessHook { return next }

// ProcessPipelineHook implements redis.Hook.
func (w *failoverWatcher) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

// DialHook implements redis.Hook. It sees every connection to a master.
func (w *failoverWatcher) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) {
		conn, err := next(ctx, network, addr)
		if err != nil || !w.recordMaster(conn.RemoteAddr().String()) {
			return conn, err
		}
		c := &watchedConn{conn, w}
		if plain, ok := conn.(syscall.Conn); ok { // go-redis needs this for its health check
			return &struct {
				*watchedConn
				syscall.Conn
			}{c, plain}, nil
		}
		return c, nil
	}
}

// recordMaster records the master's address and reconnects the subscriptions if it has
// changed. It returns false once the store is closed.
func (w *failoverWatcher) recordMaster(addr string) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sub == nil {
		return false
	}
	if w.master != "" && w.master != addr {
		w.failedOver = true
		w.sub.tasks.Go(w.sub.reconnectAll)
	}
	w.master = addr
	return true
}

// scheduleProbe sends a delayed PING if any topic is in use, which forces a connection
// to the current master.
func (w *failoverWatcher) scheduleProbe() {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sub == nil || w.probeScheduled {
		return
	}
	s, delay := w.sub, backoff(w.failures)
	w.probeScheduled = s.tasks.Go(func() {
		stopped := s.tasks.Sleep(s.tasks.Context(), delay)
		w.mu.Lock()
		w.probeScheduled = false
		w.mu.Unlock()
		if stopped != nil || !s.hasUsers() {
			return
		}
		ctx, cancel := context.WithTimeout(s.tasks.Context(), task.Timeout)
		defer cancel()
		_, err := s.transport.Do(ctx, func(ctx context.Context) (any, error) {
			return nil, w.rdb.Ping(ctx).Err() // the readers detect and report failures themselves
		})
		w.mu.Lock()
		defer w.mu.Unlock()
		if w.failures++; err == nil {
			w.failures = 0
		}
	})
}

// A watchedConn schedules a probe when it is closed.
type watchedConn struct {
	net.Conn
	w *failoverWatcher
}

func (c *watchedConn) Close() error {
	c.w.scheduleProbe()
	return c.Conn.Close()
}
