//go:build soak

package mysqlstore

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

// The clients of each case alternate between the nodes.
func TestConformanceAcrossGaleraNodes(t *testing.T) {
	first, second := mysqltest.StartGaleraPair(t)
	var opened atomic.Int64
	conform(t, first, func(tb testing.TB, url string) *fixture {
		if opened.Add(1)%2 == 0 {
			second.Exec(tb, "SET wsrep_sync_wait = 1; SELECT COUNT(*) FROM mysql.user") // It must have the database.
			url = servertest.WithAddr(tb, url, second.Addr())
		}
		return open(tb, url)
	})
}

// A latch that has been set on one node is closed on the other, although that lags.
func TestGaleraReadsAreCurrent(t *testing.T) {
	first, second := mysqltest.StartGaleraPair(t)
	url := first.URL(t)
	open(t, url).init()
	mysqltest.Exec(t, url, "CREATE TABLE ballast (id INT PRIMARY KEY, n INT); INSERT INTO ballast SELECT seq, 0 FROM seq_1_to_20000")
	other := servertest.WithAddr(t, url, second.Addr())
	pool := mysqltest.Open(t, other)
	pool.SetMaxOpenConns(1)
	opened, err := holdfast.Open(t.Context(), other, nil)
	check(t, err)
	defer opened.Close(t.Context())
	setter := newClient(t, mysqltest.Open(t, url))
	for name, c := range map[string]*holdfast.Client{"Open": opened, "New": newClient(t, pool)} {
		for i := range 10 {
			mysqltest.Exec(t, url, "UPDATE ballast SET n = n + 1")
			latch := fmt.Sprint(name, i)
			_, err := setter.Latch(latch, nil).Set(t.Context(), 1)
			check(t, err)
			if n, err := c.Latch(latch, nil).Count(t.Context()); n != 1 {
				t.Errorf("with %s, Count = %d, %v; want 1", name, n, err)
			}
		}
	}
	var setting int
	if err := pool.QueryRow("SELECT @@wsrep_sync_wait").Scan(&setting); setting != 0 || err != nil {
		t.Errorf("the application's wsrep_sync_wait is %d, %v", setting, err)
	}
}

func TestGaleraNodesExcludeEachOther(t *testing.T) {
	first, second := mysqltest.StartGaleraPair(t)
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
