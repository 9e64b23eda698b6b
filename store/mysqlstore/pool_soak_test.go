//go:build soak

package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
)

func TestErrorsNameAFullPool(t *testing.T) {
	t.Parallel()
	db := mysqltest.Open(t, newURL(t))
	c, err := New(db, nil)
	check(t, err)
	defer c.Close(t.Context())
	backendtest.ErrorsNameFullPool(t, c, db)
}

func TestLossNamesTheIdleConnectionsOfTheApplication(t *testing.T) {
	t.Parallel()
	link := servertest.NewLink(t, mysqltest.Shared(t).Addr())
	db := mysqltest.Open(t, link.URL(newURL(t)))
	c, err := New(db, nil)
	check(t, err)
	defer c.Close(t.Context())
	defer link.Heal()
	backendtest.LossNamesIdleConnections(t, c, db, link.Forget)
}
