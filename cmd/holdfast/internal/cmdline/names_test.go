package cmdline

import (
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/argtext"
)

func TestShortcutForPlainNamesHidesNoWarning(t *testing.T) {
	if !isPlain("shop.order_lines:12-A") {
		t.Error("a usual name misses the shortcut")
	}
	ends := []string{""}
	for c := range rune(0x80) {
		ends = append(ends, string(c))
	}
	for _, middle := range []string{"a", "sqlite", "sqlite:", "redis:", "jdbc:postgresql:", "order:12"} {
		for _, first := range ends {
			for _, last := range ends {
				name := first + middle + last
				if !isPlain(name) {
					continue
				}
				if argtext.IsStoreURL(name) || describeSlip(LockName, name) != "" {
					t.Fatalf("%q counts as plain", name)
				}
			}
		}
	}
}
