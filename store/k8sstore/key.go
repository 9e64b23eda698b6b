package k8sstore

import (
	"crypto/sha256"
	"fmt"
	"strings"

	"github.com/holdfast-go/holdfast/store/kvstore"
)

// Key keeps a lock's name if it is a valid Lease name, so that other libraries share the lock.
// Other keys have a readable part of the name, and its hash.
func (*backend) Key(space kvstore.Space, name string) string {
	if space == kvstore.Locks && isLeaseName(name) && !strings.HasPrefix(name, keyPrefix(kvstore.Locks)) && spaceOf(name) == space {
		return name
	}
	words := strings.Join(strings.FieldsFunc(strings.ToLower(name), func(r rune) bool { return !isAlphanumeric(r) }), "-")
	sum := sha256.Sum256([]byte(name))
	return keyPrefix(space) + strings.TrimPrefix(fmt.Sprintf("%.40s-%x", words, sum[:16]), "-")
}

func keyPrefix(space kvstore.Space) string { return "holdfast." + string(space) + "." }

func spaceOf(key string) kvstore.Space {
	if strings.HasPrefix(key, keyPrefix(kvstore.Values)) {
		return kvstore.Values
	}
	return kvstore.Locks
}

func isLeaseName(s string) bool {
	for part := range strings.SplitSeq(s, ".") {
		if !isLabel(part) {
			return false
		}
	}
	return len(s) <= 253
}

// isLabel reports whether s has the characters of a DNS label.
func isLabel(s string) bool {
	return s != "" && s == strings.Trim(s, "-") && !strings.ContainsFunc(s, func(r rune) bool { return r != '-' && !isAlphanumeric(r) })
}

func isAlphanumeric(r rune) bool { return 'a' <= r && r <= 'z' || '0' <= r && r <= '9' }
