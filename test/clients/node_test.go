//go:build unix

package clients

import "testing"

func TestNodeClientFollowsTheProtocol(t *testing.T) {
	newSite(t, "sqlite").run(`holdfast agent -- node "$ROOT/clients/node/test/protocol.test.mjs"`)
}
