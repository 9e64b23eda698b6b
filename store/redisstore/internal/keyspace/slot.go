package keyspace

import (
	"strconv"
	"strings"
	"sync"
)

// HashTag returns the part of key that selects its shard: the text in the first pair of
// braces, or the whole key if there is none.
func HashTag(key string) string {
	if _, rest, ok := strings.Cut(key, "{"); ok {
		if tag, _, ok := strings.Cut(rest, "}"); ok && tag != "" {
			return tag
		}
	}
	return key
}

// Slots is the number of slots in a cluster.
const Slots = 16384

// Slot returns the Redis Cluster slot of key, which is derived from the CRC16 of its hash tag.
func Slot(key string) uint16 {
	return checksum(HashTag(key)) % Slots
}

// TagFor returns a hash tag that selects a slot.
func TagFor(slot uint16) string { return slotTags()[slot] }

// slotTags has the first tag of four letters or digits for each slot.
var slotTags = sync.OnceValue(func() *[Slots]string {
	tags := new([Slots]string)
	for n, missing := int64(36*36*36), Slots; missing > 0; n++ {
		var buf [4]byte
		text := strconv.AppendInt(buf[:0], n, 36)
		if tag := &tags[checksum(string(text))%Slots]; *tag == "" {
			*tag, missing = string(text), missing-1
		}
	}
	return tags
})

func checksum(text string) (crc uint16) {
	for _, b := range []byte(text) {
		crc ^= uint16(b) << 8
		for range 8 {
			if high := crc & 0x8000; high != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
	}
	return crc
}
