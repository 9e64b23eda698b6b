package stores

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// chosen has the names in the variable STORE, or is nil to select all stores.
var chosen func() []string

// The stores' functions refer to chosen, so its declaration cannot refer to the stores.
func init() {
	chosen = func() []string {
		if !testutil.Soak {
			return nil
		}
		names, err := parseNames(os.Getenv("STORE"))
		if err != nil {
			fmt.Fprintln(os.Stderr, err)
			os.Exit(2)
		}
		return names
	}
}

func parseNames(list string) ([]string, error) {
	if list == "" {
		return nil, nil
	}
	var known []string
	for _, s := range all {
		known = append(known, s.Name)
	}
	names := strings.Split(list, ",")
	for _, name := range names {
		if s, ok := find(name); !ok || s.Has(InMemory) {
			return nil, fmt.Errorf("unknown STORE %q; choose from %s", name, strings.Join(known, ", "))
		}
	}
	return names, nil
}

// Selected reports whether this run tests a store or a variant. Under the tag soak, the variable
// STORE can list names with commas, and a store's name also selects its variants. An unknown
// name in STORE ends the process with an error.
func Selected(name string) bool {
	s, _ := find(name)
	return s.among(chosen())
}

// SkipUnlessSelected skips a test that needs the servers of a store that is not [Selected].
func SkipUnlessSelected(tb testing.TB, name string) {
	tb.Helper()
	if !Selected(name) {
		Named(name).skipUnlessSelected(tb)
	}
}

func (s Store) among(names []string) bool {
	return names == nil || s.Has(InMemory) || slices.Contains(names, s.Name) || slices.Contains(names, s.base)
}

func (s Store) skipUnlessSelected(tb testing.TB) {
	tb.Helper()
	if !s.among(chosen()) {
		tb.Skipf("not applicable: STORE does not select %s", cmp.Or(s.base, s.Name))
	}
}

func selected(lists ...[]Store) []Store {
	return slices.DeleteFunc(slices.Concat(lists...), func(s Store) bool { return !s.among(chosen()) })
}
