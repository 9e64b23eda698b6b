//go:build unix

package cases_test

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"runtime/pprof"
	"strconv"
)

// apart runs a case so that its goroutines, and all that these start, can be told
// from those of the cases beside it.
func (w *world) apart(f func(w *world)) {
	pprof.Do(context.Background(), pprof.Labels("case", w.Name()), func(context.Context) { f(w) })
}

// settles waits until no more goroutines run than before.
func (w *world) settles(base int) {
	w.Helper()
	w.soon(w.s(5), "the goroutines end", func() bool { return w.goroutines() <= base })
}

// stacks is how a profile begins to tell of goroutines that do the same.
var stacks = regexp.MustCompile(`(?m)^(\d+) @.*\n# labels: (.*)$`)

// goroutines counts those of the case.
func (w *world) goroutines() (n int) {
	w.Helper()
	var b bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&b, 1); err != nil {
		w.Fatal(err)
	}
	label := fmt.Sprintf("{%q:%q}", "case", w.Name())
	for _, m := range stacks.FindAllStringSubmatch(b.String(), -1) {
		if m[2] == label {
			count, _ := strconv.Atoi(m[1])
			n += count
		}
	}
	if n == 0 {
		w.Fatal("this goroutine was not found in the profile")
	}
	return n
}
