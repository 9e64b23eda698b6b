package storeurl

import (
	"slices"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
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
	var names []string
	for _, s := range stores.All() {
		names = append(names, s.Name)
	}
	if !testutil.Soak {
		names = append(names, stores.SoakOnly...)
	}
	for _, info := range table {
		serves := func(name string) bool { return slices.Contains(info.schemes, name) }
		if !info.InProcess && !slices.ContainsFunc(names, serves) {
			t.Errorf("internal/testutil/stores has no row for %s", info.schemes[0])
		}
	}
}
