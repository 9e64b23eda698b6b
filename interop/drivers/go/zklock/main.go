// Command zklock is the interop driver for go-zookeeper's Lock.
package main

import (
	"os"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/interop/drivers/go/serve"
)

func main() {
	timeout, err := time.ParseDuration(os.Args[3] + "ms")
	if err != nil {
		panic(err)
	}
	conn, _, err := zk.Connect([]string{os.Args[1]}, timeout)
	if err != nil {
		panic(err)
	}
	serve.Run(serve.Library{
		Name: "zk.Lock", Module: "github.com/go-zookeeper/zk",
		Open: func(name string) serve.Lock { return lock{zk.NewLock(conn, os.Args[2]+name, zk.WorldACL(zk.PermAll))} },
	})
}

type lock struct{ *zk.Lock }

func (l lock) Acquire(_, _ time.Duration) (bool, int64, error) {
	err := l.Lock.Lock()
	return err == nil, 0, err
}
