//go:build unix

package main

import (
	"bufio"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const replicas = 3

type result struct {
	cpu         time.Duration // of the replicas and all their descendants, from start to exit
	connections float64       // for each job, without one for each replica, halfway through the last job
	lastStart   time.Duration // after the tick
}

type event struct{ Event, Outcome, Message string }

// measure runs one tick of all jobs.
func measure(tb testing.TB, command, dir string, s server) (r result) {
	tick, crontab := time.Now().UTC().Add(5*time.Second).Truncate(time.Second), filepath.Join(dir, "crontab")
	var text strings.Builder
	text.WriteString("CRON_TZ=UTC\n")
	for i := range *jobs {
		fmt.Fprintf(&text, "# holdfast: --name %d\n%s sleep %g\n", i, tick.Format("5 4 15 * * * *"), length.Seconds())
	}
	servertest.Check(tb, os.WriteFile(crontab, []byte(text.String()), 0o600))

	events := make(chan event, 16**jobs)
	var running []*exec.Cmd
	for range replicas {
		running = append(running, startReplica(tb, command, crontab, s.url, events))
	}
	var count <-chan time.Time
	timeout := time.After(*length + 5*time.Minute)
	for started, finished := 0, 0; finished < *jobs; {
		select {
		case e := <-events:
			switch e.Event {
			case "started":
				if started++; started == *jobs {
					r.lastStart, count = time.Since(tick), time.After(*length/2)
				}
			case "finished":
				if finished++; e.Outcome != "succeeded" {
					tb.Fatal(e.Message)
				}
			}
		case <-count:
			r.connections = float64(s.connections()-replicas) / float64(*jobs)
		case <-timeout:
			tb.Fatalf("%d jobs have started and %d have finished", started, finished)
		}
	}
	for _, cmd := range running {
		servertest.Check(tb, cmd.Process.Signal(syscall.SIGTERM))
		servertest.Check(tb, cmd.Wait())
		r.cpu += cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
	}
	return r
}

func startReplica(tb testing.TB, command, crontab, url string, events chan<- event) *exec.Cmd {
	cmd := exec.Command(command, "cron", "--json", "bench", crontab)
	cmd.Env = append(os.Environ(), "HOLDFAST_STORE="+url)
	log, err := cmd.StderrPipe()
	servertest.Check(tb, err)
	servertest.Check(tb, cmd.Start())
	tb.Cleanup(func() { _ = cmd.Process.Kill() }) // after a failure
	go func() {
		for lines := bufio.NewScanner(log); lines.Scan(); {
			var e event
			_ = json.Unmarshal(lines.Bytes(), &e) // A line that is no event is printed.
			switch e.Event {
			case "started", "finished":
				events <- e
			case "loaded", "new", "stopping":
			default:
				fmt.Fprintln(os.Stderr, lines.Text())
			}
		}
	}()
	return cmd
}
