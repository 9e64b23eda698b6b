package snapshot

import (
	"strconv"
	"testing"
)

func TestOnlyRecentSessionsAreKept(t *testing.T) {
	var r recent
	const total = 10*maxSessions + 1
	for i := range total {
		r.put(strconv.Itoa(i), session{late: true})
	}
	if n := len(r.newer) + len(r.older); n > 2*maxSessions {
		t.Errorf("%d sessions are kept", n)
	}
	for i := total - maxSessions; i < total; i++ {
		first, second := r.take(strconv.Itoa(i)), r.take(strconv.Itoa(i))
		if !first.late || second.late {
			t.Fatalf("session %d: took %v and then %v, want its entry once", i, first, second)
		}
	}
}
