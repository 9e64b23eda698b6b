// Package ownerid creates owner IDs and the forms of them that are safe to display.
// A full owner ID is enough to release a lock, so it must never be printed.
package ownerid

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"strings"
)

// variant marks the UUID of a client whose owner IDs state their TTL. RFC 9562 reserves it, so
// neither other libraries nor v0.9.0 have it.
const variant = 0xe

// NewClientID returns a random (version 4) UUID, the prefix of a client's owner IDs.
func NewClientID() string { return newUUID(4) }

// NewAgentID is like NewClientID, but marks the client as one that records its calls. The mark is
// version 8, which is for custom UUIDs. Unlike a program's name, it is never displayed.
func NewAgentID() string { return newUUID(8) }

// IsOfAgent reports whether an owner ID starts with a result of NewAgentID.
func IsOfAgent(owner string) bool {
	const version = 14
	client := Client(owner)
	return isUUID(client) && client[version] == '8'
}

// Client returns the client ID with which an owner ID begins.
func Client(owner string) string {
	client, _, _ := strings.Cut(owner, ":")
	return client
}

func newUUID(version byte) string {
	var b [16]byte
	rand.Read(b[:]) // never returns an error
	b[6] = b[6]&0x0f | version<<4
	b[8] = b[8]&0x0f | variant<<4
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// Short returns the 8-character display form of an owner ID.
func Short(owner string) string {
	if HasClientID(owner) {
		return owner[:8]
	}
	return Fingerprint(owner)[:8]
}

// HasClientID reports whether an owner ID is one of Holdfast or Redisson.
func HasClientID(owner string) bool {
	client, _, ok := strings.Cut(owner, ":")
	return ok && isUUID(client)
}

// isUUID distinguishes the client IDs of Holdfast and Redisson from the arbitrary
// bytes that other libraries use.
func isUUID(s string) bool {
	return len(s) == 36 && strings.Count(s, "-") == 4 && strings.Trim(s, "0123456789abcdefABCDEF-") == ""
}

// Fingerprint returns a hash that identifies an owner ID without revealing it.
func Fingerprint(owner string) string {
	sum := sha256.Sum256([]byte(owner))
	return hex.EncodeToString(sum[:8])
}
