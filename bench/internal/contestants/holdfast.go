package contestants

import (
	"context"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/k8sstore"
	_ "github.com/holdfast-go/holdfast/store/mongostore"
	_ "github.com/holdfast-go/holdfast/store/mysqlstore"
	_ "github.com/holdfast-go/holdfast/store/postgresstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/s3store"
	_ "github.com/holdfast-go/holdfast/store/sqlitestore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

type holdfastLocker struct {
	client  *holdfast.Client
	options holdfast.MutexOptions
	kind    Kind
}

func openHoldfast(ctx context.Context, s Settings) (Locker, error) {
	if strings.HasPrefix(s.URL, "zookeeper:") {
		s.URL += "?session_timeout=" + s.TTL.String()
	}
	c, err := holdfast.Open(ctx, s.URL, nil)
	return &holdfastLocker{c, holdfast.MutexOptions{TTL: s.TTL}, s.Kind}, err
}

func openHoldfastMaxHold(ctx context.Context, s Settings) (Locker, error) {
	c, err := holdfast.Open(ctx, s.URL, nil)
	return &holdfastLocker{client: c, options: holdfast.MutexOptions{TTL: s.TTL, MaxHold: turnLimit}}, err
}

func (h *holdfastLocker) Lock(ctx context.Context, name string) (func() error, error) {
	if h.kind != "" {
		return h.lockShared(ctx, name)
	}
	return unlockFunc(h.client.Mutex(name, &h.options).Lock(ctx))
}

func (h *holdfastLocker) LockAll(ctx context.Context, names []string) (func() error, error) {
	lease, err := h.client.Multi(names, &holdfast.MultiOptions{TTL: h.options.TTL}).Lock(ctx)
	if err != nil {
		return nil, err
	}
	return lease.Unlock, nil
}

func (h *holdfastLocker) Do(ctx context.Context, name string, fn func(context.Context, fence.Lease) error) error {
	options := h.options
	options.Wait = 5 * time.Second // as in the guide's sale
	return h.client.Mutex(name, &options).Do(ctx, func(ctx context.Context, lease *holdfast.Lease) error { return fn(ctx, lease) })
}

// lockShared is separate so that its frame does not count as a mutex waiter's stack.
func (h *holdfastLocker) lockShared(ctx context.Context, name string) (func() error, error) {
	if h.kind == ReadKind {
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
