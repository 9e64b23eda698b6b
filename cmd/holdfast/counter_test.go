//go:build linux

package main

import (
	"fmt"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
)

// counters is the number of processes that increment the counter.
const counters = 8

// addOne reads the file, adds one, and writes it, with time in between to be
// overtaken.
const addOne = `n=$(cat counter); echo $((n+1)) >counter`

// Eight processes increment a file under the lock, and no update is lost.
func TestCounterUnderTheLock(t *testing.T) {
	program := "holdfast"
	if testutil.Soak { // use the real binary, which is slow to link
		program = filepath.Join(t.TempDir(), "holdfast")
		if out, err := exec.Command("go", "build", "-o", program, ".").CombinedOutput(); err != nil {
			t.Fatalf("go build: %v\n%s", err, out)
		}
	}
	n := testutil.Rounds(t, 5, 200)
	for name, url := range map[string]func(*place) string{
		"sqlite": func(p *place) string { return "sqlite:" + p.state() },
		"redis":  func(p *place) string { return redistest.Start(p.t, redistest.Spec{}).URL() },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPlace(t)
			got := p.count(n, fmt.Sprintf("'%s' run --store '%s' counter -- sh -c '%s'", program, url(p), addOne))
			t.Logf("%d processes x %d increments = %s", counters, n, got)
			if want := strconv.Itoa(counters * n); got != want {
				t.Errorf("counter = %s, want %s", got, want)
			}
		})
	}
}

// count runs command n times in each of eight loops and returns the counter. It is
// text because overlapping writes can leave something that is not a number.
func (p *place) count(n int, command string) string {
	p.t.Helper()
	p.write("counter", "0\n")
	loop := fmt.Sprintf("i=0; while [ $i -lt %d ]; do %s || exit; i=$((i+1)); done", n, command)
	var all sync.WaitGroup
	for range counters {
		r := p.command("sh", "-c", loop)
		all.Go(func() {
			if err := r.Run(); err != nil {
				p.t.Errorf("%v\n%s", err, r.err.String())
			}
		})
	}
	all.Wait()
	return strings.TrimSpace(p.read("counter"))
}
