package keyspace

import (
	"strconv"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

// Prefixes of the owner ID in a lock's value.
const (
	restingPrefix = "rest:"    // released, but kept until the minimum hold ends
	revokedPrefix = "revoked:" // revoked by an operator
)

// A LockValue is the owner ID and state stored at a lock's key.
type LockValue struct {
	Owner            string
	Resting, Revoked bool
}

// ParseLockValue parses the string value or hash field of a lock.
func ParseLockValue(stored string) LockValue {
	if owner, ok := strings.CutPrefix(stored, restingPrefix); ok && ownerPattern().MatchString(owner) {
		return LockValue{Owner: owner, Resting: true}
	}
	if owner, ok := strings.CutPrefix(stored, revokedPrefix); ok {
		return LockValue{Owner: owner, Revoked: true}
	}
	return LockValue{Owner: stored}
}

// ownerPattern matches the owner IDs of Holdfast and Redisson: a client UUID and a
// number.
var ownerPattern = lazyregexp.New(`^[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}:-?[0-9]{1,19}$`)

// ClientID returns the client ID in a Holdfast owner ID, or "" if another library
// created the owner ID. Redisson uses the same format, but its number is a small thread
// ID, whereas Holdfast's has 63 bits.
func ClientID(owner string) string {
	if !ownerPattern().MatchString(owner) {
		return ""
	}
	id, number, _ := strings.Cut(owner, ":")
	if n, err := strconv.ParseInt(number, 10, 64); err != nil || n < 1<<32 {
		return ""
	}
	return id
}
