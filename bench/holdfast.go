package main

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

type holdfastLocker struct {
	client  *holdfast.Client
	options holdfast.MutexOptions
	kind    kind
}

func openHoldfast(ctx context.Context, s settings) (locker, error) {
	if strings.HasPrefix(s.URL, "zookeeper:") {
		s.URL += "?session_timeout=" + s.TTL.String()
	}
	c, err := holdfast.Open(ctx, s.URL, nil)
	return &holdfastLocker{c, holdfast.MutexOptions{TTL: s.TTL}, s.Kind}, err
}

// openHoldfastShortTTL uses the longest TTL with which a hand-off needs no confirmation.
func openHoldfastShortTTL(ctx context.Context, s settings) (locker, error) {
	s.TTL = 5 * time.Second
	return openHoldfast(ctx, s)
}

func openHoldfastNoHandoff(ctx context.Context, s settings) (locker, error) {
	c, err := holdfast.Open(ctx, s.URL, nil)
	return &holdfastLocker{client: c, options: holdfast.MutexOptions{TTL: s.TTL, NoHandoff: true}}, err
}

func (h *holdfastLocker) Lock(ctx context.Context, name string) (func() error, error) {
	if h.kind != "" {
		return h.lockShared(ctx, name)
	}
	return unlockFunc(h.client.Mutex(name, &h.options).Lock(ctx))
}

// lockShared is separate so that its frame does not count as a mutex waiter's stack.
func (h *holdfastLocker) lockShared(ctx context.Context, name string) (func() error, error) {
	if h.kind == readKind {
		return unlockFunc(h.client.RWMutex(name, &holdfast.RWMutexOptions{TTL: h.options.TTL}).RLock(ctx))
	}
	return unlockFunc(h.client.Semaphore(name, semaphoreLimit, &holdfast.SemaphoreOptions{TTL: h.options.TTL}).Acquire(ctx, 1))
}

func unlockFunc(lease *holdfast.Lease, err error) (func() error, error) {
	if err != nil {
		return nil, err
	}
	return lease.Unlock, nil
}

func (h *holdfastLocker) Close() error { return h.client.Close(context.Background()) }
