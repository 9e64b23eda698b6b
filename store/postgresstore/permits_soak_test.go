//go:build soak

package postgresstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/internal/storetest"
)

func TestManyHoldersOfPermits(t *testing.T) {
	p := shared(t)
	backendtest.ManyHolders(t, backendtest.Place{Store: p.open().Store, Backend: p.backend()})
}

func TestExpiringPermits(t *testing.T) {
	p := shared(t)
	place := backendtest.Place{Store: p.open().Store, Exec: p.exec}
	p.base += "&default_transaction_isolation=serializable"
	backendtest.ExpiringPermits(t, place, p.open().Store, p.open().Store, openers["pgxpool"](p).Store, openers["opaque"](p).Store)
}

func TestManyWaitersForPermits(t *testing.T) {
	p := shared(t)
	storetest.ManyPermitWaiters(t, p.client(), p.client(), p.client(), p.client())
}
