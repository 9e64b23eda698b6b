package transport

import (
	"fmt"
	"hash/crc32"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/serverinfo"
)

// Eviction returns what n evicts, as of the latest handshake.
func (n *Node) Eviction() (e serverinfo.Eviction, policy string) {
	if m := n.last.Load(); m != nil {
		return m.eviction, m.evictionPolicy
	}
	return serverinfo.NoEviction, ""
}

// Shadows reports whether new holds and values on n need shadows; see lib/shadow.lua.
func (n *Node) Shadows() bool {
	e, _ := n.Eviction()
	return e == serverinfo.EvictsExpiring
}

// ShadowSetting returns the setting of lib/shadow.lua, or "" if n has never needed shadows. Those that
// exist must still end with their holds after the server's policy has changed.
func (n *Node) ShadowSetting() string {
	if m := n.last.Load(); m != nil {
		return m.shadowSetting
	}
	return ""
}

// ShadowIndex returns the key of the index that scripts for the given key on n can reach.
func (t *Transport) ShadowIndex(n *Node, key string) string {
	if n.UsesMark() || n.Standalone() {
		return t.shadowIndex
	}
	return t.config.Keys.SlotShadowIndex(key)
}

func (t *Transport) shadowSetting(m, previous *masterState) string {
	if m.eviction != serverinfo.EvictsExpiring && (previous == nil || previous.shadowSetting == "") {
		return ""
	}
	return fmt.Sprintf("%03d%s", crc32.ChecksumIEEE([]byte(m.runID))%1000, t.config.Keys.Prefix)
}
