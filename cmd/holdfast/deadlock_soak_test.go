//go:build soak && unix

package main

import (
	"maps"
	"testing"
)

// The gate runs this script on SQLite only, because it waits for several seconds.
func TestDeadlockOnEachStore(t *testing.T) {
	stores := storeURLs{"redis": handoffStores["redis"], "redlock": majorityURL, "cluster": clusterURL}
	maps.Copy(stores, scriptStores)
	for name, newURL := range stores {
		params := scriptParams("")
		params.Files = []string{"testdata/deadlock.txt"}
		runOnStore(t, name, newURL, params)
	}
}
