package main

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"
)

const commandDir = "cmd/holdfast"

var runColumns = []column{{"p50", "median run, ms"}, {"mean", "mean run, ms"}, {"longest", "longest run, ms"}, {"cpu", "CPU per run, ms"}}

// idleRun measures the command from start to exit, on a store that nobody else has open.
var idleRun = workload{
	name: "run", title: "`holdfast run x -- true`", columns: runColumns,
	warmUp: func(t *trial) {
		t.command = t.build(commandDir)
		t.timeRuns(t.duration / 2)
	},
	measure: func(t *trial) values { return t.timeRuns(t.duration) },
}

// busyRun is idleRun beside a client of the same version that locks other names.
var busyRun = workload{
	name: "run-busy", title: "`holdfast run x -- true` beside 64 busy goroutines", columns: runColumns,
	warmUp: func(t *trial) {
		idleRun.warmUp(t)
		parallel.warmUp(t)
	},
	measure: func(t *trial) values {
		// The load outlasts the last start, so that its end does not cut a slow run short.
		t.workers[0].send(request{Op: opCycle, N: 64, At: time.Now().UnixNano(), Duration: 4 * t.duration})
		v := t.timeRuns(3 * t.duration)
		t.workers[0].receive()
		return v
	},
}

// timeRuns runs the command again and again for d, and at least once.
func (t *trial) timeRuns(d time.Duration) values {
	ctx, cancel := context.WithTimeout(t.ctx, d+patience)
	defer cancel()
	var samples []time.Duration
	var total, cpu time.Duration
	for total <= d {
		var messages bytes.Buffer
		cmd := child(ctx, "HOLDFAST_STORE="+t.url, t.command, "run", "x", "--", "true")
		cmd.Stderr, cmd.SysProcAttr.Setsid = &messages, true // without a terminal, as under cron
		began := time.Now()
		if err := cmd.Run(); err != nil {
			t.Fatalf("holdfast run: %v: %s", err, &messages)
		}
		took := time.Since(began)
		samples, total, cpu = append(samples, took), total+took, cpu+cpuOf(cmd.ProcessState)
	}
	n := float64(len(samples))
	return values{"p50": millis(quantile(samples, 0.5)), "mean": millis(total) / n, "longest": millis(slices.Max(samples)), "cpu": millis(cpu) / n}
}

// cpuOf includes the children that the process waited for.
func cpuOf(p *os.ProcessState) time.Duration { return p.UserTime() + p.SystemTime() }

// toolchain takes the place of a store for coldBuild.
var toolchain = store{name: "go", title: "Go", start: func(testing.TB) deployment {
	return deployment{url: func(testing.TB) string { return "" }}
}}

// coldBuild compiles the command with an empty build cache, which takes minutes.
var coldBuild = workload{
	name: "build", title: "first build of the command", once: true, onRequest: true,
	columns: []column{{"cpu", "CPU, s"}, {"time", "time, s"}},
	measure: func(t *trial) values {
		dir, out := filepath.Join(t.source(), commandDir), filepath.Join(t.TempDir(), "holdfast")
		t.runTool(nil, "go", "-C", dir, "list", "-deps") // downloads the modules
		began := time.Now()
		build := t.runTool([]string{"GOCACHE=" + t.TempDir(), "GOCACHEPROG="}, "go", "-C", dir, "build", "-buildvcs=false", "-o", out)
		return values{"cpu": cpuOf(build).Seconds(), "time": time.Since(began).Seconds()}
	},
}
