//go:build soak

package modules

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

func TestEmbeddedEtcdServerWorksBesideTheEtcdStore(t *testing.T) {
	m := newModule(t, "embed", "go.etcd.io/etcd/server/v3@v3.6.8")
	m.add("store/etcdstore")
	m.wantOutput("stored")
}

// Debian's server is etcd 3.4, which client 3.6 rejects.
func TestOldEtcdClusterStaysAcceptedBesideTheRedisStore(t *testing.T) {
	m := newModule(t, "oldcluster", "go.etcd.io/etcd/client/v3@v3.5.21")
	m.add("store/redisstore")
	m.wantOutput("connected", etcdtest.Shared(t).Addr())
}
