//go:build unix

package tree

import "testing"

// Reading this process's own entry can fail, for example without a free descriptor.
func TestMissingOwnEntrySelectsNoStranger(t *testing.T) {
	stranger := process{pid: 1 << 30, parent: 0}
	if (Tree{}).selects(stranger, func(int) (process, bool) { return process{}, false }) {
		t.Error("an unrelated process was selected")
	}
}
