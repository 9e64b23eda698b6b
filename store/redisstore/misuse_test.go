package redisstore

import (
	"testing"
	"time"
)

func TestBusyClientChecksItsFirstReleasesAndThenFew(t *testing.T) {
	s := sampler{start: time.Now()}
	var first, later int
	for i := range 100_000 {
		switch taken := s.take(s.start.Add(time.Duration(i) * time.Millisecond)); {
		case taken && i < 5:
			first++
		case taken && i >= 50_000:
			later++
		}
	}
	if first != 5 || later < 30 || later > 100 {
		t.Errorf("it checked %d of its first 5 releases, and %d in the last 50 s", first, later)
	}
}
