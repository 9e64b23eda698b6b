package main

import (
	"context"
	"io"
	"log"
	"net/url"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

var zookeeperStore = store{name: "zookeeper", title: "ZooKeeper", start: startZooKeeper, jit: true}

func startZooKeeper(tb testing.TB) deployment {
	s := zktest.Start(tb, zktest.Options{Durable: true, Tick: 2 * time.Second}) // as in the sample configuration
	return deployment{url: s.URL, version: "ZooKeeper " + versionIn(s.Command(tb, "srvr"))}
}

// zkLocker uses one session for all its locks.
type zkLocker struct {
	conn *zk.Conn
	path string
}

func openZKLock(_ context.Context, s settings) (locker, error) {
	u, err := url.Parse(s.URL)
	if err != nil {
		return nil, err
	}
	conn, _, err := zk.Connect([]string{u.Host}, s.TTL, zk.WithLogger(log.New(io.Discard, "", 0)))
	return zkLocker{conn, u.Path}, err
}

func (z zkLocker) Lock(_ context.Context, name string) (func() error, error) {
	l := zk.NewLock(z.conn, z.path+"/"+name, zk.WorldACL(zk.PermAll))
	return l.Unlock, l.Lock()
}

func (z zkLocker) Close() error {
	z.conn.Close()
	return nil
}
