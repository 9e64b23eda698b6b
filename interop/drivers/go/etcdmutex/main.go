// Command etcdmutex is the interop driver for etcd's concurrency.Mutex.
package main

import (
	"context"
	"errors"
	"os"
	"strconv"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"

	"github.com/holdfast-go/holdfast/interop/drivers/go/serve"
)

func main() {
	timeout, err := strconv.Atoi(os.Args[3])
	if err != nil {
		panic(err)
	}
	client, err := clientv3.NewFromURL(os.Args[1])
	if err != nil {
		panic(err)
	}
	serve.Run(serve.Library{
		Name: "concurrency.Mutex", Module: "go.etcd.io/etcd/client/v3",
		Open: func(name string) serve.Lock {
			// Mutexes of one session do not exclude each other.
			session, err := concurrency.NewSession(client, concurrency.WithTTL(timeout/1000))
			if err != nil {
				panic(err)
			}
			return lock{concurrency.NewMutex(session, os.Args[2]+name)}
		},
	})
}

type lock struct{ mutex *concurrency.Mutex }

func (l lock) Try(time.Duration) (bool, int64, error) {
	return result(l.mutex.TryLock(context.Background()))
}

func (l lock) Acquire(_, wait time.Duration) (bool, int64, error) {
	if wait < 0 {
		return result(l.mutex.Lock(context.Background()))
	}
	ctx, cancel := context.WithTimeout(context.Background(), wait)
	defer cancel()
	return result(l.mutex.Lock(ctx))
}

func (l lock) Unlock() error { return l.mutex.Unlock(context.Background()) }

func result(err error) (bool, int64, error) {
	if errors.Is(err, concurrency.ErrLocked) || errors.Is(err, context.DeadlineExceeded) {
		return false, 0, nil
	}
	return err == nil, 0, err
}
