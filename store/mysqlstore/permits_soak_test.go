//go:build soak

package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

func TestManyHoldersOfPermits(t *testing.T) {
	backendtest.ManyHolders(t, placeAt(t, newURL(t)))
}

func TestExpiringPermits(t *testing.T) {
	url := newURL(t)
	var stores []driver.Store
	for _, f := range fixturePerLevel(t, url) {
		stores = append(stores, f.Store)
	}
	backendtest.ExpiringPermits(t, placeAt(t, url), stores...)
}

func TestManyWaitersForPermits(t *testing.T) { storetest.ManyPermitWaiters(t, clientPerLevel(t)...) }
