//go:build unix

package clients

import "testing"

func TestNodeNamesTheTicksOfNestJS(t *testing.T) {
	newSite(t, "sqlite").run("node " + nodeTests + "/nest.test.mjs")
}
