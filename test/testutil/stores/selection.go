package stores

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
)

var bases = map[string]string{"sentinel": "redis", "cluster": "redis", "mongodb-set": "mongodb"}

// Selected reports whether this run tests a store or a variant. Under the tag soak, the variable
// STORE can list names with commas, and a store's name also selects its variants. An unknown
// name in STORE ends the process with an error.
func Selected(name string) bool {
	if !testutil.Soak {
		return true
	}
	ok, err := selects(os.Getenv("STORE"), name)
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	return ok
}

func selects(list, name string) (bool, error) {
	if list == "" {
		return true, nil
	}
	var known []string
	for _, s := range all {
		known = append(known, s.Name)
	}
	chosen := strings.Split(list, ",")
	for _, c := range chosen {
		if !slices.Contains(known, c) && bases[c] == "" {
			return false, fmt.Errorf("unknown STORE %q; choose from %s", c, strings.Join(known, ", "))
		}
	}
	return slices.Contains(chosen, name) || slices.Contains(chosen, bases[name]), nil
}

// SkipUnlessSelected skips a test that needs the servers of a store that is not [Selected].
func SkipUnlessSelected(tb testing.TB, name string) {
	tb.Helper()
	if !Selected(name) {
		tb.Skipf("not applicable: STORE does not select %s", name)
	}
}
