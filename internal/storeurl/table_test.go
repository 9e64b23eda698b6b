package storeurl

import (
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/stores"
)

// A scheme or alias that two rows claim would silently select the first.
func TestEachSchemeSelectsItsRow(t *testing.T) {
	for _, info := range table {
		for _, scheme := range info.schemes {
			if got := Lookup(scheme + "://host"); got != info {
				t.Errorf("scheme %s selects %+v", scheme, got)
			}
		}
		for alias, scheme := range info.aliases {
			if got := Lookup(alias + "://host"); got != info || row(alias).Package != "" {
				t.Errorf("alias %s of %s selects %+v", alias, scheme, got)
			}
		}
	}
}

// A store without a test server would be missing from all tests that run on every store.
func TestEachStoreHasATestServer(t *testing.T) {
	for _, info := range table {
		serves := func(s stores.Store) bool { return slices.Contains(info.schemes, s.Name) }
		if !info.InProcess && !slices.ContainsFunc(stores.All(), serves) {
			t.Errorf("internal/testutil/stores has no row for %s", info.schemes[0])
		}
	}
}
