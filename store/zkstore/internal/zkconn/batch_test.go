package zkconn

import (
	"slices"
	"testing"
)

// A ticket's token comes from the zxid, and a transaction has only one.
func TestTwoTicketsOfALockNeverShareATransaction(t *testing.T) {
	b := &batcher{inFlight: maxInFlight}
	var writes []*write
	for _, dir := range []string{"/a", "/b", "/a", "/c", "/c"} {
		writes = append(writes, &write{dir: dir, wake: make(chan []*write, 1)})
	}
	b.pending = writes
	for range writes { // Each call ends a transaction.
		b.startNext()
	}

	var got [][]string
	for _, w := range writes {
		if len(w.wake) == 0 {
			continue
		}
		var dirs []string
		for _, member := range <-w.wake {
			dirs = append(dirs, member.dir)
		}
		got = append(got, dirs)
	}
	want := [][]string{{"/a", "/b"}, {"/a", "/c"}, {"/c"}}
	if !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("the transactions are for the locks %q, want %q", got, want)
	}
}
