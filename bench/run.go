package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"time"
)

// A row is one measurement, as -json writes it.
type row struct {
	Workload, Contestant string
	Round                int
	Load                 float64 // one-minute load average before the measurement
	Values               values
	Problem              string `json:",omitempty"`
}

// plan describes a benchmark run.
type plan struct {
	workloads []workload
	peers     []contestant
	rounds    int
	sizes     sizes
	progress  io.Writer
}

// run measures the contestants in turn. Each round starts with a different one, so
// that background load affects them equally.
func (p plan) run(ctx context.Context) ([]row, error) {
	var rows []row
	for _, w := range p.workloads {
		var entrants []contestant
		for _, c := range p.peers {
			if c.runs(w.name) {
				entrants = append(entrants, c)
			}
		}
		for round := range p.rounds {
			for i := range entrants {
				c, w := entrants[(i+round)%len(entrants)], w
				if c.allServersUp {
					w.dead, w.stopped = 0, 0
				}
				r := row{Workload: w.name, Contestant: c.name, Round: round + 1, Load: loadAverage()}
				if err := r.measure(ctx, w, p.sizes); err != nil {
					return rows, err
				}
				r.report(p.progress, w)
				rows = append(rows, r)
			}
		}
	}
	return rows, nil
}

// measure runs one trial. If the library fails or hangs, it sets r.Problem and returns nil.
func (r *row) measure(ctx context.Context, w workload, s sizes) error {
	addrs, stop, err := startServers(w)
	defer stop()
	if err != nil {
		return err
	}
	return r.runTrial(ctx, trial{Workload: r.Workload, Contestant: r.Contestant, Addr: addrs[0], Addrs: addrs, sizes: s})
}

// runTrial is like measure, on servers that are already running.
func (r *row) runTrial(ctx context.Context, t trial) error {
	limited, cancel := context.WithTimeout(ctx, 10*t.For+20*t.Grace)
	defer cancel()
	cmd, err := childCommand(limited, t)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	cmd.Stdout = &out
	if err := cmd.Run(); err != nil {
		r.Problem = fmt.Sprintf("trial process failed: %v", errors.Join(err, limited.Err()))
		return ctx.Err()
	}
	var o outcome
	if err := json.Unmarshal(out.Bytes(), &o); err != nil {
		return fmt.Errorf("invalid trial output %q: %w", out.String(), err)
	}
	r.Values, r.Problem = o.Values, o.Problem
	return ctx.Err()
}

func (r *row) report(out io.Writer, w workload) {
	fmt.Fprintf(out, "%s  %s round %d %-17s", time.Now().Format(time.TimeOnly), r.Workload, r.Round, r.Contestant)
	for _, c := range w.columns {
		if v, ok := r.Values[c.key]; ok {
			fmt.Fprintf(out, " %s=%s", c.key, formatNumber(v))
		}
	}
	if r.Problem != "" {
		fmt.Fprintf(out, " (%s)", r.Problem)
	}
	fmt.Fprintln(out)
}

// taskVariable is the environment variable that passes a trial to a child process.
const taskVariable = "HOLDFAST_BENCH_TASK"

// outcome is the output of a child process.
type outcome struct {
	Values  values
	Problem string
}

func childCommand(ctx context.Context, t trial) (*exec.Cmd, error) {
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}
	task, err := json.Marshal(t)
	if err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, program)
	cmd.Env = append(os.Environ(), taskVariable+"="+string(task))
	cmd.Stderr = os.Stderr
	cmd.WaitDelay = time.Second // the W4 waiter may briefly outlive the child
	dieWithParent(cmd)
	return cmd, nil
}

// runTask is the main function of a child process.
func runTask(ctx context.Context, task string, out io.Writer) error {
	var t trial
	if err := json.Unmarshal([]byte(task), &t); err != nil {
		return err
	}
	switch t.Role {
	case "waiter":
		return waitForLocks(ctx, &t)
	case "victim":
		return holdUntilKilled(ctx, &t)
	}
	lookUp := findWorkload
	if t.Store != "" {
		lookUp = findStoreWorkload
		defer within(t.Grace, t.close) // the next trial uses the same server
	}
	w, err := lookUp(t.Workload)
	if err != nil {
		return err
	}
	var o outcome
	if o.Values, err = t.measure(ctx, w); err != nil {
		o.Problem = err.Error()
	}
	return json.NewEncoder(out).Encode(o)
}
