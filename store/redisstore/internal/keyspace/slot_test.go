package keyspace

import (
	"strconv"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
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

func TestShadowIndexIsInTheSlotOfItsLock(t *testing.T) {
	for _, k := range []Keys{{}, {Prefix: "app:"}, {Prefix: "{app}:"}} {
		for i := range 1000 {
			lock := k.Lock(strconv.Itoa(i))
			if index := k.SlotShadowIndex(lock); Slot(index) != Slot(lock) {
				t.Fatalf("%q is in slot %d, and its index %q in %d", lock, Slot(lock), index, Slot(index))
			}
		}
	}
}
