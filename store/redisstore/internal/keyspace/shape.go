package keyspace

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
)

const uuid = `[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}`

var (
	// fixedShape matches the owner IDs that no ordinary text resembles.
	fixedShape = lazyregexp.New(`^(?:` +
		uuid + `(?::-?[0-9]{1,19})?` + // Spring, redis-semaphore; with a number, Holdfast and Redisson
		`|[A-Za-z0-9+/]{21}[AQgw]==` + // redsync: 16 bytes in base64
		`|ADDED:[0-9]{4}-[0-9TZ:.-]+@\S+` + // ShedLock
		`)$`)

	hexShape       = lazyregexp.New(`^[0-9a-f]{32}$`)                                       // redis-py, node-redlock
	base64Shape    = lazyregexp.New(`^[A-Za-z0-9+/]{24}$`)                                  // python-redis-lock
	redislockShape = lazyregexp.New(`^([A-Za-z0-9_-]{21}[AQgw])([A-Za-z0-9+/_-]*)(?s:.*)$`) // 16 bytes, then metadata

	// hashedShape matches what lua/lib/string.lua returns for a value that is too long for a lock.
	hashedShape = lazyregexp.New(`#[0-9a-f]{40}$`)

	// words matches text such as "OrderIsReady_2". Each word has a vowel.
	words = lazyregexp.New(`^(?:[A-Z]?[a-z]*[aeiouy][a-z]*|[AEIOU][a-z]+|[0-9+/_-])+$`)
	// unspeakable matches letters that are unlikely in such text.
	unspeakable = lazyregexp.New(`[b-df-hj-np-tv-xz]{6}|[qQ][^u]|[jJ][^aeiou]|[a-z][0-9]+[a-z]`)
)

// IsOwnerID reports whether a lock's value, without its state prefix, has the shape of the
// owner IDs of a known library. Any other string may be the application's data.
//
// Some libraries write nothing but random characters. Up to one in 30,000 of those IDs
// looks like text, and is not recognized.
func IsOwnerID(value string, expires bool) bool {
	switch {
	case hashedShape().MatchString(value):
		return false
	case fixedShape().MatchString(value):
		return true
	case hexShape().MatchString(value):
		return strings.ContainsFunc(value, unicode.IsLetter)
	case base64Shape().MatchString(value):
		return !isText(value)
	}
	// If the random characters go on, the value is a longer secret and not metadata. Metadata
	// can be any text, but redislock always sets a TTL.
	if m := redislockShape().FindStringSubmatch(value); m != nil && (expires || value == m[1]) && !isText(m[1]) && isText(m[2]) {
		return true
	}
	return len(value) == 24 && isRandomBytes(value) // rueidislock
}

// isText reports whether characters of the base64 alphabets are unlikely to be random.
func isText(s string) bool {
	oneCase := s == strings.ToLower(s) || s == strings.ToUpper(s)
	return oneCase || words().MatchString(s) && !unspeakable().MatchString(s)
}

// isRandomBytes tells random bytes from text and from packed numbers.
func isRandomBytes(s string) bool {
	seen, unprintable := map[byte]bool{}, 0
	for _, b := range []byte(s) {
		seen[b] = true
		if b < ' ' || b > '~' {
			unprintable++
		}
	}
	return !utf8.ValidString(s) && unprintable >= 4 && len(seen) >= 2*len(s)/3
}
