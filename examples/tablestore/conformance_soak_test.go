//go:build soak

package tablestore_test

import (
	"testing"

	"github.com/holdfast-go/holdfast/examples/tablestore"
	"github.com/holdfast-go/holdfast/store/kvstore"
	"github.com/holdfast-go/holdfast/store/kvstore/kvtest"
)

func TestConformance(t *testing.T) {
	kvtest.Run(t, kvtest.Harness{
		Place: func(tb testing.TB) func() kvstore.Backend {
			db := newDatabase(tb)
			return func() kvstore.Backend { return tablestore.Backend{DB: db} }
		},
	})
}
