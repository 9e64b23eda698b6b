package connect

import (
	"os"

	"github.com/holdfast-go/holdfast/internal/storeurl"
)

const (
	// envOuterStore tells the processes below a run or an agent which store that uses. Its value
	// is outerDefault or a [Flags.Address], which has no secrets and selects nothing.
	envOuterStore = "HOLDFAST_OUTER_STORE"
	outerDefault  = "default"
)

// Announce records the store in this process's environment, so that a nested command does not
// fall back on the default store unless this one uses it too.
func (f *Flags) Announce() {
	value := outerDefault
	if !selectsDefault(f.URL()) {
		value = f.Address()
	}
	_ = os.Setenv(envOuterStore, value) // It fails only for a zero byte, and Open refuses that.
}

// selectsDefault reports whether url has the locks and the tokens of the default store.
func selectsDefault(url string) bool {
	if url == defaultStore {
		return true
	}
	if epoch := storeurl.Epoch(url); epoch != nil && *epoch > 0 {
		return false
	}
	scope := embeddedScope(url)
	return scope != "" && scope == embeddedScope(defaultStore)
}
