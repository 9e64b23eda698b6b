package sqlstore

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// TicketID identifies an owner's ticket, and also its shared hold.
func TicketID(name, owner string) int64 {
	sum := sha256.Sum256([]byte(name + "\x00" + owner))
	return int64(binary.BigEndian.Uint64(sum[:]) >> 1)
}

// NotesName returns the name under which v0.10.0 and earlier store the plain waiters of a lock.
func NotesName(name string) string { return fmt.Sprintf("\x01%x", sha256.Sum256([]byte(name))) }

// PinName returns the name of a lock's pin. No lock can have that name.
func PinName(name string) string { return fmt.Sprintf("\x02%x", sha256.Sum256([]byte(name))) }

// RemovalName returns the name of the pin that records that an operator has freed the hold of owner.
func RemovalName(name, owner string) string { return PinName(name + "\x00" + owner) }

// A Digest stands for a name in a notification, which any user of the database can receive.
type Digest string

// DigestOf returns the SHA-256 hash of name.
func DigestOf(name string) Digest {
	sum := sha256.Sum256([]byte(name))
	return Digest(sum[:])
}
