package keyspace

import (
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil/redistest"
)

// Slot agrees with CLUSTER KEYSLOT.
func TestSlots(t *testing.T) {
	t.Parallel()
	c := redistest.SharedCluster(t)
	for _, key := range []string{
		"", "a", "{", "}", "{}", "{}a", "{a}", "{a}b", "b{a}", "{a}{b}", "{a", "a}", "}{a}", "{a}}", "{{a}}", "{}{a}",
		"ключ", "\x00\xff", strings.Repeat("long", 999),
	} {
		if got, want := int64(Slot(key)), c.Slot(key); got != want {
			t.Errorf("slot of %.20q: %d, want %d", key, got, want)
		}
	}
}
