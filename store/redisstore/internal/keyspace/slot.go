package keyspace

import "strings"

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
	var crc uint16
	for _, b := range []byte(HashTag(key)) {
		crc ^= uint16(b) << 8
		for range 8 {
			if high := crc & 0x8000; high != 0 {
				crc = crc<<1 ^ 0x1021
			} else {
				crc <<= 1
			}
		}
	}
	return crc % Slots
}
