package storeurl

import "testing"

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
