//go:build soak

package postgresstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

func TestErrorsNameAFullPool(t *testing.T) {
	t.Parallel()
	p := shared(t)
	db := p.db(false)
	c, err := New(db, &Options{Table: p.table()})
	check(t, err)
	defer c.Close(t.Context())
	backendtest.ErrorsNameFullPool(t, c, db)
}

func TestLossNamesTheIdleConnectionsOfTheApplication(t *testing.T) {
	t.Parallel()
	link := servertest.NewLink(t, pgtest.Shared(t).Addr())
	p := shared(t).via(link.Addr())
	db := p.db(false)
	c, err := New(db, &Options{Table: p.table()})
	check(t, err)
	defer c.Close(t.Context())
	defer link.Heal()
	backendtest.LossNamesIdleConnections(t, c, db, link.Forget)
}
