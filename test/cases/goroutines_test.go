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

// runLabeled runs f with a pprof label. Goroutines inherit the label, so they can be
// counted separately from those of parallel tests.
func (e *env) runLabeled(f func(e *env)) {
	pprof.Do(context.Background(), pprof.Labels("case", e.Name()), func(context.Context) { f(e) })
}

// waitGoroutines waits until the test has at most limit goroutines.
func (e *env) waitGoroutines(limit int) {
	e.Helper()
	e.eventually(e.sec(5), "the extra goroutines exit", func() bool { return e.goroutines() <= limit })
}

// profileRecord matches the count and the labels of a goroutine profile record.
var profileRecord = regexp.MustCompile(`(?m)^(\d+) @.*\n# labels: (.*)$`)

// goroutines returns the number of goroutines that carry the test's label.
func (e *env) goroutines() (n int) {
	e.Helper()
	var b bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&b, 1); err != nil {
		e.Fatal(err)
	}
	label := fmt.Sprintf("{%q:%q}", "case", e.Name())
	for _, m := range profileRecord.FindAllStringSubmatch(b.String(), -1) {
		if m[2] == label {
			count, _ := strconv.Atoi(m[1])
			n += count
		}
	}
	if n == 0 {
		e.Fatal("this goroutine was not found in the profile")
	}
	return n
}
