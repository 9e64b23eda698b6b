//go:build unix

// Package drilltest runs "holdfast drill --json", and reads its output as a script would.
package drilltest

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Drill is a running command.
type Drill struct {
	Cmd *exec.Cmd

	tb     testing.TB
	stderr strings.Builder
	done   chan struct{}

	mu    sync.Mutex
	lines []string
}

// A Result has the exit code, and the fields of the last line.
type Result struct {
	Code           int
	Interruptions  int
	LongestPause   float64 `json:"longest_pause"`
	Leases         int
	LeasesLost     int     `json:"leases_lost"`
	SecondHolders  int     `json:"second_holders"`
	TokensGoneBack int     `json:"tokens_gone_back"`
	LocksStranded  int     `json:"locks_stranded"`
	NeededTTL      float64 `json:"needed_ttl"`
	Stalled        float64
	Advice         []string

	Output string `json:"-"` // all lines
}

// HasFinding reports whether the drill has something against the store.
func (r Result) HasFinding() bool { return r.Code != 0 && r.Code != 3 }

func (r Result) String() string { return fmt.Sprintf("exit code %d:\n%s", r.Code, r.Output) }

// Start runs the drill of the executable holdfast, and returns once that is locking.
func Start(tb testing.TB, holdfast, url string, flags ...string) *Drill {
	tb.Helper()
	d := &Drill{tb: tb, done: make(chan struct{})}
	d.Cmd = exec.Command(holdfast, append([]string{"drill", "--json", "--for", "1h"}, flags...)...)
	d.Cmd.Env = append(d.Cmd.Environ(), "HOLDFAST_STORE="+url)
	d.Cmd.Stderr = &d.stderr
	stdout, err := d.Cmd.StdoutPipe()
	servertest.Check(tb, err)
	servertest.Check(tb, d.Cmd.Start())
	tb.Cleanup(func() {
		_ = d.Cmd.Process.Kill()
		<-d.done
	})
	scanner := bufio.NewScanner(stdout)
	started := scanner.Scan()
	go func() {
		defer close(d.done)
		for scanner.Scan() {
			d.mu.Lock()
			d.lines = append(d.lines, scanner.Text())
			d.mu.Unlock()
		}
		_ = d.Cmd.Wait()
	}()
	if !started {
		<-d.done
		tb.Fatalf("the drill did not start: %s", &d.stderr)
	}
	return d
}

// Saw reports whether the drill has printed an event of this kind.
func (d *Drill) Saw(event string) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return strings.Contains(strings.Join(d.lines, "\n"), `"event":"`+event+`"`)
}

// End ends the drill as Ctrl-C does. The drill still waits for the consequences of an interruption.
func (d *Drill) End() Result {
	d.tb.Helper()
	servertest.Check(d.tb, d.Cmd.Process.Signal(syscall.SIGTERM))
	<-d.done
	r := Result{Code: d.Cmd.ProcessState.ExitCode(), Output: strings.Join(d.lines, "\n") + "\n" + d.stderr.String()}
	if !d.Saw("result") {
		d.tb.Fatalf("the drill has no result: %v", r)
	}
	servertest.Check(d.tb, json.Unmarshal([]byte(d.lines[len(d.lines)-1]), &r))
	return r
}
