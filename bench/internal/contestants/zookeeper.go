package contestants

import (
	"context"
	"io"
	"log"
	"net/url"

	"github.com/go-zookeeper/zk"
)

// zkLocker uses one session for all its locks.
type zkLocker struct {
	conn *zk.Conn
	path string
}

func openZKLock(_ context.Context, s Settings) (Locker, error) {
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
