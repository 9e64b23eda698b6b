package contestants

import (
	"context"
	"errors"
	"net/url"

	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
	"go.uber.org/zap"
)

// etcdLocker uses one session for all its locks, so it excludes only other lockers.
type etcdLocker struct {
	session *concurrency.Session
	path    string
}

func openEtcdMutex(_ context.Context, s Settings) (Locker, error) {
	u, err := url.Parse(s.URL)
	if err != nil {
		return nil, err
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: []string{u.Host}, Logger: zap.NewNop()})
	if err != nil {
		return nil, err
	}
	session, err := concurrency.NewSession(client, concurrency.WithTTL(int(s.TTL.Seconds())))
	return etcdLocker{session, u.Path}, err
}

func (e etcdLocker) Lock(ctx context.Context, name string) (func() error, error) {
	m := concurrency.NewMutex(e.session, e.path+"/"+name)
	return func() error { return m.Unlock(context.Background()) }, m.Lock(ctx)
}

func (e etcdLocker) Close() error { return errors.Join(e.session.Close(), e.session.Client().Close()) }
