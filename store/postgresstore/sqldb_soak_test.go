//go:build soak

package postgresstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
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
