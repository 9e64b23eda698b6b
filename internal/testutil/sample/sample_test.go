package sample

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

var list = []int{1, 2, 3, 4}

func TestOnlySeededSoakIsSampled(t *testing.T) {
	for _, c := range []struct {
		full, seed string
		sampled    bool
	}{{"", "7", soak}, {"0", "0", soak}, {"1", "7", false}, {"", "", false}} {
		t.Setenv("FULL", c.full)
		t.Setenv("SOAK_SEED", c.seed)
		if got := Pick("key", 1, list); slices.Equal(got, list) == c.sampled || Full() == c.sampled {
			t.Errorf("%+v: Pick returned %v, and Full %v", c, got, Full())
		}
	}
}

func TestSeedsReachEveryChoice(t *testing.T) {
	seen := map[string]bool{}
	for seed := range uint64(100) {
		got, again := pick(settings{seed: seed}, "key", 2, list), pick(settings{seed: seed}, "key", 2, list)
		if !slices.Equal(got, again) || len(got) != 2 || got[0] >= got[1] {
			t.Fatalf("seed %d selected %v and then %v, want the same ordered pair", seed, got, again)
		}
		seen[fmt.Sprint(got)] = true
	}
	if len(seen) != 6 {
		t.Errorf("the seeds selected %v, want all 6 pairs", seen)
	}
}

func TestCoverHasEveryValue(t *testing.T) {
	rows, seen := strings.Fields("a1 a2 a3 b1 b2 b3 c1 c4"), map[string]bool{}
	letter, digit := func(s string) string { return s[:1] }, func(s string) string { return s[1:] }
	for seed := range uint64(100) {
		got := cover(settings{seed: seed}, "key", rows, letter, digit)
		for _, value := range "abc1234" {
			if !strings.ContainsRune(fmt.Sprint(got), value) || len(got) > 6 {
				t.Fatalf("seed %d selected %v, want at most 6 rows and one with %c", seed, got, value)
			}
		}
		for _, row := range got {
			seen[row] = true
		}
	}
	if full := cover(settings{full: true}, "key", rows, letter); len(seen) != len(rows) || !slices.Equal(full, rows) {
		t.Errorf("the seeds selected %v and a full run %v, want all rows", seen, full)
	}
}

func TestInvalidSettings(t *testing.T) {
	for _, c := range [][2]string{{"yes", ""}, {"", "x"}, {"1", "-1"}, {"", "1234567890"}} {
		if _, err := parse(c[0], c[1]); err == nil {
			t.Errorf("FULL=%s SOAK_SEED=%s was accepted", c[0], c[1])
		}
	}
}
