//go:build soak && unix

package main

import (
	"testing"

	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// The gate runs this script on SQLite only, because it waits for several seconds.
func TestDeadlockOnEachStore(t *testing.T) {
	for _, s := range append(stores.All(), stores.RedisCluster) {
		if s.Name != "sqlite" {
			runOnStore(t, s, scriptFiles("testdata/deadlock.txt"))
		}
	}
}
