//go:build soak

package mysqlstore

import (
	"testing"

	"github.com/holdfast-go/holdfast/store/internal/sqlstore/backendtest"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
)

func TestErrorsNameAFullPool(t *testing.T) {
	t.Parallel()
	db := mysqltest.Open(t, newURL(t))
	c, err := New(db, nil)
	check(t, err)
	defer c.Close(t.Context())
	backendtest.ErrorsNameFullPool(t, c, db)
}
