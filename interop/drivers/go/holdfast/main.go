// Command holdfast is the interop driver for Holdfast. Its arguments are the address,
// scheme, and path and query of the store URL, such as "?layout=string".
package main

import (
	"context"
	"errors"
	"os"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/interop/drivers/go/serve"
	_ "github.com/holdfast-go/holdfast/store/etcdstore"
	_ "github.com/holdfast-go/holdfast/store/redisstore"
	_ "github.com/holdfast-go/holdfast/store/zkstore"
)

func main() {
	client, err := holdfast.Open(context.Background(), os.Args[2]+"://"+os.Args[1]+"/"+os.Args[3], nil)
	if err != nil {
		panic(err)
	}
	serve.Run(serve.Library{
		Name: "Holdfast", Module: "github.com/holdfast-go/holdfast",
		Open: func(name string) serve.Lock { return &lock{client: client, name: name} },
	})
}

type lock struct {
	client *holdfast.Client
	name   string
	lease  *holdfast.Lease
}

func (l *lock) Try(ttl time.Duration) (bool, int64, error) {
	return l.result(l.client.Mutex(l.name, &holdfast.MutexOptions{TTL: ttl}).TryLock(context.Background()))
}

func (l *lock) Acquire(ttl, wait time.Duration) (bool, int64, error) {
	o := &holdfast.MutexOptions{TTL: ttl}
	if wait >= 0 {
		o.Wait = wait
	}
	return l.result(l.client.Mutex(l.name, o).Lock(context.Background()))
}

func (l *lock) result(lease *holdfast.Lease, err error) (bool, int64, error) {
	if errors.Is(err, holdfast.ErrHeld) {
		return false, 0, nil
	}
	if err != nil {
		return false, 0, err
	}
	l.lease = lease
	return true, lease.Token(), nil
}

func (l *lock) Unlock() error { return l.lease.Unlock() }

func (l *lock) Extend(ttl time.Duration) error {
	return l.lease.Extend(context.Background(), ttl)
}
