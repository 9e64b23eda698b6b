package sample

import (
	"fmt"
	"slices"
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

func TestInvalidSettings(t *testing.T) {
	for _, c := range [][2]string{{"yes", ""}, {"", "x"}, {"1", "-1"}, {"", "1234567890"}} {
		if _, err := parse(c[0], c[1]); err == nil {
			t.Errorf("FULL=%s SOAK_SEED=%s was accepted", c[0], c[1])
		}
	}
}
