//go:build soak

package conformance

import (
	"os"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
	"github.com/holdfast-go/holdfast/store/sqlitestore"
)

func TestEmbeddedStore(t *testing.T) {
	drivertest.Run(t, drivertest.Harness{
		Place: func(tb testing.TB) func() driver.Store {
			tb.(*testing.T).Parallel()
			dir, err := os.MkdirTemp("", "locks") // TempDir needs RemoveAll, which fails under Wine.
			if err != nil {
				tb.Fatal(err)
			}
			tb.Cleanup(func() { _ = os.RemoveAll(dir) })
			return func() driver.Store {
				s, err := sqlitestore.NewStore(&sqlitestore.Options{Dir: dir})
				if err != nil {
					tb.Fatal(err)
				}
				return s
			}
		},
		Unit: 100 * time.Millisecond,
	})
}
