package workloads

import (
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

var etcdStore = Store{Name: "etcd", Title: "etcd", start: startEtcd}

func startEtcd(tb testing.TB) deployment {
	s := etcdtest.Start(tb, etcdtest.Options{Durable: true, Tick: 100 * time.Millisecond}) // etcd's default
	status, err := s.Client(tb).Status(tb.Context(), s.Addr())
	servertest.Check(tb, err)
	return deployment{url: s.URL, version: "etcd " + status.Version}
}
