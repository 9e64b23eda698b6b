//go:build soak

package mysqlstore

import (
	"context"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
)

// startGaleraNode starts an empty node that listens for its peers at addr.
func startGaleraNode(t *testing.T, addr, peer string, settings ...string) *mysqltest.Server {
	const provider = "/usr/lib/galera/libgalera_smm.so"
	if _, err := os.Stat(provider); err != nil {
		testutil.Missing(t, "galera-4")
	}
	return mysqltest.Start(t, mysqltest.Options{Settings: append(settings,
		"wsrep-on=ON", "wsrep-provider="+provider, "binlog-format=ROW", "wsrep-sst-method=skip",
		"wsrep-cluster-address=gcomm://"+peer, "wsrep-node-address="+addr, "wsrep-sst-receive-address="+servertest.Addr(t),
		"wsrep-provider-options=gcache.size=16M;gmcast.listen_addr=tcp://"+addr+";ist.recv_addr="+servertest.Addr(t),
	)})
}

func TestGaleraNodesExcludeEachOther(t *testing.T) {
	if !mysqltest.Shared(t).MariaDB() {
		t.Skip("not applicable: MySQL does not include Galera")
	}
	addr := servertest.Addr(t)
	first := startGaleraNode(t, addr, "")
	first.Exec(t, "DROP USER app") // The second node creates it again, on both.
	status := func(name string) string {
		return first.Exec(t, "SELECT variable_value FROM information_schema.global_status WHERE variable_name = '"+name+"'")
	}
	// Both nodes are empty, so the second can claim the state of the first without a copy.
	dir, uuid, seqno := t.TempDir(), status("wsrep_local_state_uuid"), status("wsrep_last_committed")
	servertest.WriteFile(t, dir, "grastate.dat", "version: 2.1", "uuid: "+uuid, "seqno: "+seqno)
	second := startGaleraNode(t, servertest.Addr(t), addr, "wsrep-data-home-dir="+dir, "wsrep-start-position="+uuid+":"+seqno)
	url := first.URL(t)
	open(t, url).init().wantFinding("role", driver.Warning)
	second.Exec(t, "SET wsrep_sync_wait = 1; SELECT COUNT(*) FROM mysql.user")

	var locks [4]struct{ holders, token atomic.Int64 }
	var wg sync.WaitGroup
	var clients []*holdfast.Client
	var stores []driver.Store
	for _, node := range []*mysqltest.Server{first, second, first, second} {
		c := newClient(t, mysqltest.Open(t, servertest.WithAddr(t, url, node.Addr())))
		clients, stores = append(clients, c), append(stores, open(t, servertest.WithAddr(t, url, node.Addr())).Store)
		for i := range locks {
			work := func(_ context.Context, lease *holdfast.Lease) error {
				defer locks[i].holders.Add(-1)
				if locks[i].holders.Add(1) > 1 {
					t.Error("the lock has two holders")
				}
				wantAbove(t, lease.Token(), locks[i].token.Swap(lease.Token()))
				time.Sleep(time.Millisecond)
				return nil
			}
			wg.Go(func() {
				for range 40 {
					if err := c.Mutex(fmt.Sprint(i), nil).Do(t.Context(), work); err != nil {
						t.Error(err)
						return
					}
				}
			})
		}
	}
	wg.Wait()
	backendtest.ReadersAndWriters(t, 30, clients...)
	backendtest.PermitHolders(t, 30, clients...)
	backendtest.ExpiringPermits(t, placeAt(t, url), stores...)
}
