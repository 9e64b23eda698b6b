//go:build soak && unix

package main

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/sample"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

func TestFlashSaleOnServers(t *testing.T) {
	list := stores.Without(stores.Embedded)
	if stores.Selected("redis") {
		list = append(list, stores.RedisSentinel, stores.RedisCluster)
	}
	for _, s := range sample.Pick(t.Name(), 2, list) {
		t.Run(s.Name, func(t *testing.T) { testSales(t, s.URL(t)) })
	}
}
