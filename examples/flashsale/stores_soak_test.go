//go:build soak && unix

package main

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/stores"
)

func TestFlashSaleOnServers(t *testing.T) {
	for _, s := range append(stores.Without(stores.Embedded), stores.RedisSentinel, stores.RedisCluster) {
		t.Run(s.Name, func(t *testing.T) { testSales(t, s.URL(t)) })
	}
}
