package filelock

import (
	"os"
	"testing"
)

func TestRangeLockSurvivesAnotherClose(t *testing.T) {
	a, b := openTwice(t)
	locked := Range{Start: 10, Length: 5}
	if ok, err := TryRange(a, Exclusive, locked); !ok || err != nil {
		t.Fatalf("TryRange of a free file = %t, %v", ok, err)
	}
	if _, err := os.ReadFile(a.Name()); err != nil { // would drop a POSIX lock
		t.Fatal(err)
	}
	for start, want := range map[int64]bool{9: true, 10: false, 14: false, 15: true} {
		if ok, err := TryRange(b, Shared, Range{Start: start, Length: 1}); ok != want || err != nil {
			t.Errorf("TryRange of byte %d = %t, %v; want %t", start, ok, err, want)
		}
	}
	if _, extent, ok := FindExclusive(b, Range{}); !ok || extent != locked {
		t.Errorf("FindExclusive = %v, %t; want %v", extent, ok, locked)
	}
}
