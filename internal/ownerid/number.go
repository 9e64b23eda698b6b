package ownerid

import (
	"crypto/rand"
	"encoding/binary"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// The number after the client ID has 63 bits. From the highest, they are:
//
//	 2  the unit of the TTL
//	10  the TTL, or 0 if nothing renews the hold
//	31  random bits, because a serial number repeats in a cloned virtual machine
//	20  a serial number, so that the random bits need not tell a process's own calls apart
//
// Every store keeps the owner ID, so an inspector learns the TTL at no cost to the holder.
const (
	serialBits = 20
	uniqueBits = 31 + serialBits
	countBits  = 10
	maxCount   = 1<<countBits - 1

	// notRenewed has a unit, which keeps the number far above Redisson's thread IDs.
	notRenewed = 3 << countBits
)

var (
	units  = [...]time.Duration{time.Second, time.Minute, time.Hour, 24 * time.Hour}
	serial atomic.Uint64
)

// New returns a unique owner ID for a hold that is not renewed at a known pace.
func New(clientID string) string { return newOwner(clientID, notRenewed) }

// NewRenewed returns a unique owner ID for a hold that is renewed every third of ttl.
func NewRenewed(clientID string, ttl time.Duration) string {
	for i, unit := range units {
		if count := ttl / unit; 0 < count && count <= maxCount {
			return newOwner(clientID, uint64(i)<<countBits|uint64(count))
		}
	}
	return New(clientID)
}

// Another returns a unique owner ID with the client and the TTL of owner.
func Another(owner string) string {
	return NewRenewed(Client(owner), RenewedTTL(owner))
}

func newOwner(clientID string, ttlCode uint64) string {
	var b [8]byte
	rand.Read(b[:])
	random := binary.BigEndian.Uint64(b[:]) >> (64 - uniqueBits + serialBits)
	number := ttlCode<<uniqueBits | random<<serialBits | serial.Add(1)%(1<<serialBits)
	id := append(make([]byte, 0, 64), clientID...)
	id = append(id, ':')
	return string(strconv.AppendUint(id, number, 10))
}

// RenewedTTL returns the TTL that was passed to NewRenewed, rounded down, or 0 for any other owner ID.
func RenewedTTL(owner string) time.Duration {
	const variantIndex = 19
	client, digits, _ := strings.Cut(owner, ":")
	if !isUUID(client) || client[variantIndex] != "0123456789abcdef"[variant] {
		return 0
	}
	number, err := strconv.ParseUint(digits, 10, 63)
	if err != nil {
		return 0
	}
	code := number >> uniqueBits
	return time.Duration(code&maxCount) * units[code>>countBits]
}
