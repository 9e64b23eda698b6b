//go:build soak && unix

package main

import (
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/sample"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

func TestFlashSaleOnServers(t *testing.T) {
	for _, s := range sample.Pick(t.Name(), 2, append(stores.Without(stores.Embedded), stores.RedisSentinel, stores.RedisCluster)) {
		t.Run(s.Name, func(t *testing.T) { testSales(t, s.URL(t)) })
	}
}
