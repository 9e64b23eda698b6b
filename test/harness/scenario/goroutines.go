package scenario

import (
	"bytes"
	"context"
	"fmt"
	"regexp"
	"runtime/pprof"
	"strconv"
	"strings"
	"time"
)

// label gives this goroutine a pprof label. Goroutines inherit the label, so they can be
// counted separately from those of parallel tests.
func (e *Env) label() {
	pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("case", e.Name())))
}

// WaitGoroutines waits until the test has at most limit goroutines.
func (e *Env) WaitGoroutines(limit int) {
	e.Helper()
	for end := time.Now().Add(e.Sec(5) + e.Slack); e.Goroutines() > limit; time.Sleep(250 * time.Millisecond) {
		if time.Now().After(end) {
			e.Fatalf("%d goroutines remain, want at most %d:\n%s", e.Goroutines(), limit, strings.Join(e.stacks(), "\n"))
		}
	}
}

// profileRecord matches the count, the labels and the stack of a goroutine profile record.
var profileRecord = regexp.MustCompile(`(?m)^(\d+) @.*\n# labels: (.*)\n((?:#.*\n)*)`)

// Goroutines returns the number of goroutines that carry the test's label. It leaves out those
// of net/http's pool, whose size depends on timing; other scenarios count connections.
func (e *Env) Goroutines() (n int) {
	e.Helper()
	e.Holding("any") // Each count includes the connection of Direct.
	for _, stack := range e.stacks() {
		count, _, _ := strings.Cut(stack, " ")
		i, _ := strconv.Atoi(count)
		n += i
	}
	if n == 0 {
		e.Fatal("this goroutine was not found in the profile")
	}
	return n
}

// stacks returns the profile's records of the goroutines that Goroutines counts.
func (e *Env) stacks() (records []string) {
	var b bytes.Buffer
	if err := pprof.Lookup("goroutine").WriteTo(&b, 1); err != nil {
		e.Fatal(err)
	}
	label := fmt.Sprintf("{%q:%q}", "case", e.Name())
	for _, m := range profileRecord.FindAllStringSubmatch(b.String(), -1) {
		if m[2] == label && !strings.Contains(m[3], "net/http.(*persistConn)") {
			records = append(records, m[0])
		}
	}
	return records
}
