//go:build soak && linux

package clients

import (
	"bufio"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A holder is a client in another process. ./holder/main.go describes its reports.
type holder struct {
	name string
	rest time.Duration // between two turns on the busy name
	// lock starts a call that reports to l, and returns a function that ends its lease.
	lock func(l *lease) (unlock func())
}

// A lease is one call of a holder. Its times are by CLOCK_MONOTONIC, which all processes share.
type lease struct {
	holder, name     string
	asked            time.Duration
	begin, end       time.Duration // zero if there was no grant
	outcome, message string
	begun, finished  chan struct{}
}

func monotonic() time.Duration {
	var t unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &t) // Linux always has this clock.
	return time.Duration(t.Nano())
}

func (l *lease) record(report string) {
	word, rest, _ := strings.Cut(report, " ")
	at, _ := strconv.ParseInt(rest, 10, 64)
	switch word {
	case "begin":
		l.begin = time.Duration(at)
		close(l.begun)
	case "end":
		l.end = time.Duration(at)
	default:
		if l.begin != 0 && l.end == 0 { // The job was killed.
			l.end = monotonic()
		}
		l.outcome, l.message = word, rest
		close(l.finished)
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// startHolder starts a program that serves all its calls with one client.
func (s *site) startHolder(name, program string) holder {
	cmd := s.command("exec " + program)
	cmd.Stderr = os.Stderr
	in, err := cmd.StdinPipe()
	servertest.Check(s, err)
	out, err := cmd.StdoutPipe()
	servertest.Check(s, err)
	servertest.Check(s, cmd.Start())
	var reading sync.WaitGroup
	s.Cleanup(func() { reading.Wait(); _ = cmd.Wait() })
	reports := bufio.NewScanner(out)
	if !reports.Scan() {
		s.Fatalf("%s has exited", name)
	}
	var leases sync.Map
	reading.Go(func() {
		for reports.Scan() {
			id, report, _ := strings.Cut(reports.Text(), " ")
			l, _ := leases.Load(id)
			l.(*lease).record(report)
		}
	})
	return holder{name: name, lock: func(l *lease) func() {
		id := fmt.Sprintf("%p", l)
		leases.Store(id, l)
		fmt.Fprintln(in, "lock", id, l.name)
		return func() { fmt.Fprintln(in, "unlock", id) }
	}}
}

// runHolder returns a holder that starts holdfast run, without flags, for each call.
func (s *site) runHolder(job string) holder {
	const exitLost = 76
	var running sync.WaitGroup
	s.Cleanup(running.Wait)
	return holder{name: "holdfast run", rest: 500 * time.Millisecond, lock: func(l *lease) func() {
		cmd := s.command("exec holdfast run " + l.name + " -- " + job)
		var messages strings.Builder
		cmd.Stderr = &messages
		in, inErr := cmd.StdinPipe()
		out, outErr := cmd.StdoutPipe()
		if err := errors.Join(inErr, outErr, cmd.Start()); err != nil {
			l.record("failed " + err.Error())
			return func() {}
		}
		running.Go(func() {
			for reports := bufio.NewScanner(out); reports.Scan(); {
				l.record(reports.Text())
			}
			err := cmd.Wait()
			if exit, ok := errors.AsType[*exec.ExitError](err); ok && exit.ExitCode() == exitLost {
				l.record(fmt.Sprintf("lost %q", messages.String()))
			} else if err != nil {
				l.record(fmt.Sprintf("failed %v: %q", err, messages.String()))
			} else {
				l.record("done")
			}
		})
		return func() { _ = in.Close() }
	}}
}
