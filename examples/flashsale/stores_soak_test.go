//go:build soak && unix

package main

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/internal/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/internal/testutil/pgtest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
)

func TestFlashSaleOnServers(t *testing.T) {
	t.Run("postgres", func(t *testing.T) { testSales(t, pgtest.Shared(t).DatabaseURL(t)) })
	t.Run("mysql", func(t *testing.T) { testSales(t, mysqltest.Shared(t).URL(t)) })
	t.Run("zookeeper", func(t *testing.T) { testSales(t, zktest.Shared(t).URL(t)) })
	t.Run("etcd", func(t *testing.T) { testSales(t, etcdtest.Shared(t).URL(t)) })
	t.Run("redis", func(t *testing.T) { testSales(t, redistest.Shared(t).URL()) })
	t.Run("sentinel", func(t *testing.T) { testSales(t, redistest.SharedGroup(t).URL()) })
	t.Run("cluster", func(t *testing.T) { testSales(t, "redis+cluster://"+redistest.SharedCluster(t).Addrs()[0]) })
	t.Run("redlock", func(t *testing.T) {
		var addrs []string
		for range 3 {
			addrs = append(addrs, redistest.Start(t, redistest.Spec{}).Addr())
		}
		testSales(t, "redlock://"+strings.Join(addrs, ",")+"?quarantine=off")
	})
}
