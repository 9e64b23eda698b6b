// Package sample selects the combinations that one run of the soak tests.
//
// Tests are sampled only in a build with the tag soak, and only if SOAK_SEED is set, as it is
// by scripts/soak.sh. The gate, a plain go test and a soak with FULL=1 select everything.
//
// An invalid FULL or SOAK_SEED ends the process with an error.
package sample

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
)

// Full reports whether every combination runs.
func Full() bool { return current().full }

// Seed returns the soak's seed, or zero if there is none.
func Seed() uint64 { return current().seed }

// Pick returns n elements of list in their order, or all of them if [Full] is true. The choice
// depends only on the seed, the length of the list and the key, such as the name of a test.
func Pick[T any](key string, n int, list []T) []T { return pick(current(), key, n, list) }

// PickBelow is like [Pick] for the numbers from 0 to limit-1.
func PickBelow(key string, n, limit int) []int {
	numbers := make([]int, limit)
	for i := range numbers {
		numbers[i] = i
	}
	return Pick(key, n, numbers)
}

// PickMap is like [Pick] for the entries of a map.
func PickMap[T any](key string, n int, m map[string]T) map[string]T {
	picked := map[string]T{}
	for _, name := range Pick(key, n, slices.Sorted(maps.Keys(m))) {
		picked[name] = m[name]
	}
	return picked
}

// Cover is like [Pick], but selects enough elements to have each value of each property, such as
// every store and every fault.
func Cover[T any](key string, list []T, properties ...func(T) string) []T {
	return cover(current(), key, list, properties...)
}

func cover[T any](s settings, key string, list []T, properties ...func(T) string) (picked []T) {
	chosen := make([]bool, len(list))
	order := s.random(key).Perm(len(list))
	covered := map[[2]any]bool{}
	// The elements that add the most values come first, which keeps the sample small.
	for needed := len(properties); needed > 0; needed-- {
		for _, i := range order {
			added := map[[2]any]bool{}
			for p, property := range properties {
				if value := [2]any{p, property(list[i])}; !covered[value] {
					added[value] = true
				}
			}
			if len(added) == needed {
				chosen[i] = true
				maps.Copy(covered, added)
			}
		}
	}
	for i, element := range list {
		if s.full || chosen[i] {
			picked = append(picked, element)
		}
	}
	return picked
}

func pick[T any](s settings, key string, n int, list []T) []T {
	if s.full || n >= len(list) {
		return slices.Clone(list)
	}
	indexes := s.random(key).Perm(len(list))[:n]
	slices.Sort(indexes)
	var picked []T
	for _, i := range indexes {
		picked = append(picked, list[i])
	}
	return picked
}

type settings struct {
	full bool
	seed uint64
}

func (s settings) random(key string) *rand.Rand {
	return rand.New(rand.NewPCG(s.seed, uint64(crc32.ChecksumIEEE([]byte(key)))))
}

func current() settings {
	if !soak {
		return settings{full: true}
	}
	s, err := parse(os.Getenv("FULL"), os.Getenv("SOAK_SEED"))
	if err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(2)
	}
	return s
}

func parse(full, seed string) (settings, error) {
	if full != "" && full != "0" && full != "1" {
		return settings{}, fmt.Errorf("invalid FULL %q: expected 0 or 1", full)
	}
	if seed == "" {
		return settings{full: true}, nil
	}
	n, err := strconv.ParseUint(seed, 10, 64)
	if err != nil || len(seed) > 9 {
		return settings{}, fmt.Errorf("invalid SOAK_SEED %q: expected a number of at most nine digits", seed)
	}
	return settings{full: full == "1", seed: n}, nil
}
