package integration_test

import (
	"errors"
	"fmt"
	"math"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

const workers = 8

// A former holder adds 1 between the read and the write of a holder that adds 10.
func TestLostUpdate(t *testing.T) { eachResource(t, testLostUpdate) }

func testLostUpdate(t *testing.T, r resource) {
	// With only the writes fenced, both succeed and one is lost.
	former, current := r.peek(), r.peek()
	want(t, r.write(token(1), former+1), nil)
	want(t, r.write(token(2), current+10), nil)
	equal(t, "after two accepted writes", r.peek(), 10)

	// With the reads fenced too, the former holder is rejected and starts over.
	former, current = must(r.read(token(3))), must(r.read(token(4)))
	want(t, r.write(token(3), former+1), fence.ErrStale)
	equal(t, "after the rejected write", r.peek(), 10)
	_, err := r.read(token(3))
	want(t, err, fence.ErrStale)
	want(t, r.write(token(4), current+10), nil)
	want(t, r.write(token(5), must(r.read(token(5)))+1), nil)
	equal(t, "after two more accepted writes", r.peek(), 21)
}

// Holders overlap freely from the name's first use on. Each accepted increment must count.
func TestConcurrentHolders(t *testing.T) { eachResource(t, testConcurrentHolders) }

func testConcurrentHolders(t *testing.T, r resource) {
	var last, accepted atomic.Int64
	repeat := func(increment func() error) {
		var wg sync.WaitGroup
		for range workers {
			wg.Go(func() {
				for range testutil.Rounds(t, 4, 20) {
					if err := increment(); err == nil {
						accepted.Add(1)
					} else if !errors.Is(err, fence.ErrStale) {
						t.Error(err)
					}
				}
			})
		}
		wg.Wait()
		equal(t, "increments", r.peek(), max(1, int(accepted.Load())))
	}
	repeat(func() error {
		l := token(last.Add(1))
		n, err := r.read(l)
		if err != nil {
			return err
		}
		return r.write(l, n+1)
	})
	if r.update != nil { // calls with one token also run one at a time
		repeat(func() error {
			_, err := r.update(token(last.Load()), func(n int) int {
				runtime.Gosched()
				return n + 1
			})
			return err
		})
	}
}

func TestLeases(t *testing.T) {
	eachResource(t, func(t *testing.T, r resource) {
		// Tokens fall, so a name that is taken for an earlier one is rejected.
		long := strings.Repeat("x", 1023)
		for i, name := range []string{"e", "E", "e ", " e", "é", "e\u0301", "%65", "1", "01", "🔒", "🔓", `'"\;--?`, "{e}", long + "a", long + "b"} {
			want(t, r.write(fence.Token(name, int64(100-i)), 1), nil)
			want(t, r.write(fence.Token(name, 1), 2), fence.ErrStale)
		}
		for _, n := range []int64{9, 10, 1 << 32, 1<<53 + 1, math.MaxInt64} {
			want(t, r.write(token(n), 1), nil)
			want(t, r.write(token(n-1), 2), fence.ErrStale)
		}
		for _, l := range []fence.Lease{nil, (*holdfast.Lease)(nil), token(0), token(-1), fence.Token("", 1), fence.Token("a\x00", 1), fence.Token(long+"ab", 1)} {
			want(t, r.write(l, 2), holdfast.ErrInvalid)
		}
		equal(t, "the value", r.peek(), 1)
	})
}

func TestWithEpoch(t *testing.T) {
	g, old := new(fence.Memory), token(1<<53-1)
	want(t, pass(g, old), nil)
	want(t, pass(g, fence.WithEpoch(token(7), 0)), fence.ErrStale)
	want(t, pass(g, fence.WithEpoch(token(7), 1)), nil)
	want(t, pass(g, old), fence.ErrStale)
	equal(t, "the token", fence.WithEpoch(token(7), 255).Token(), 255<<53+7)
	for _, l := range []fence.Lease{nil, token(0), fence.WithEpoch(old, 1)} {
		want(t, pass(g, fence.WithEpoch(l, 2)), holdfast.ErrInvalid)
	}
}

func TestFromEnv(t *testing.T) {
	t.Setenv("HOLDFAST_NAME", "a")
	t.Setenv("HOLDFAST_TOKEN", "42")
	equal(t, "the lease", must(fence.FromEnv()), token(42))
	for _, form := range []string{`"%s"`, "%s\r"} { // as passed on through a file
		t.Setenv("HOLDFAST_NAME", fmt.Sprintf(form, "a"))
		t.Setenv("HOLDFAST_TOKEN", fmt.Sprintf(form, "42"))
		equal(t, "the lease", must(fence.FromEnv()), token(42))
	}
	for _, text := range []string{"", "0", "-1", "1e3", "9223372036854775808"} {
		t.Setenv("HOLDFAST_TOKEN", text)
		_, err := fence.FromEnv()
		want(t, err, holdfast.ErrInvalid)
	}
}

func TestLinksNoOtherModule(t *testing.T) {
	out := must(exec.Command("go", "list", "-deps", "-f", "{{with .Module}}{{.Path}}{{end}}", "..").Output())
	equal(t, "the modules", strings.Join(slices.Compact(strings.Fields(string(out))), " "), "github.com/holdfast-go/holdfast")
}

func TestTokenWithAnEpochEqualsThatToken(t *testing.T) {
	equal(t, "the lease", fence.WithEpoch(token(1), 1), token(1<<53+1))
}
