package workloads

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

var zookeeperStore = Store{Name: "zookeeper", Title: "ZooKeeper", start: startZooKeeper, jit: true}

func startZooKeeper(tb testing.TB) deployment {
	s := zktest.Start(tb, zktest.Options{Durable: true, Tick: 2 * time.Second}) // as in the sample configuration
	return deployment{url: s.URL, version: "ZooKeeper " + contestants.VersionIn(s.Command(tb, "srvr"))}
}
