package workloads

import (
	"bytes"
	"context"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/bench/internal/contestants"
)

const commandDir = "cmd/holdfast"

var runColumns = []Column{{"p50", "median run, ms"}, {"mean", "mean run, ms"}, {"longest", "longest run, ms"}, {"cpu", "CPU per run, ms"}}

// idleRun measures the command from start to exit, on a store that nobody else has open.
var idleRun = Workload{
	Name: "run", Title: "`holdfast run x -- true`", Columns: runColumns,
	warmUp: func(t *trial) {
		t.command = t.build(commandDir)
		t.timeRuns(t.Duration / 2)
	},
	measure: func(t *trial) Values { return t.timeRuns(t.Duration) },
}

// busyRun is idleRun beside a client of the same version that locks other names.
var busyRun = Workload{
	Name: "run-busy", Title: "`holdfast run x -- true` beside 64 busy goroutines", Columns: runColumns,
	warmUp: func(t *trial) {
		idleRun.warmUp(t)
		parallel.warmUp(t)
	},
	measure: func(t *trial) Values {
		// The load outlasts the last start, so that its end does not cut a slow run short.
		t.workers[0].send(contestants.Request{Op: contestants.OpCycle, N: 64, At: time.Now().UnixNano(), Duration: 4 * t.Duration})
		v := t.timeRuns(3 * t.Duration)
		t.workers[0].receive()
		return v
	},
}

// timeRuns runs the command again and again for d, and at least once.
func (t *trial) timeRuns(d time.Duration) Values {
	ctx, cancel := context.WithTimeout(t.ctx, d+contestants.Patience)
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
	return Values{"p50": millis(Quantile(samples, 0.5)), "mean": millis(total) / n, "longest": millis(slices.Max(samples)), "cpu": millis(cpu) / n}
}

// cpuOf includes the children that the process waited for.
func cpuOf(p *os.ProcessState) time.Duration { return p.UserTime() + p.SystemTime() }

// toolchain takes the place of a store for ColdBuild.
var toolchain = Store{Name: "go", Title: "Go", start: func(testing.TB) deployment {
	return deployment{url: func(testing.TB) string { return "" }}
}}

// ColdBuild compiles the command with an empty build cache, which takes minutes.
var ColdBuild = Workload{
	Name: "build", Title: "first build of the command", once: true, OnRequest: true,
	Columns: []Column{{"cpu", "CPU, s"}, {"time", "time, s"}},
	measure: func(t *trial) Values {
		dir, out := filepath.Join(t.source(), commandDir), filepath.Join(t.TempDir(), "holdfast")
		t.runTool(nil, "go", "-C", dir, "list", "-deps") // downloads the modules
		began := time.Now()
		build := t.runTool([]string{"GOCACHE=" + t.TempDir(), "GOCACHEPROG="}, "go", "-C", dir, "build", "-buildvcs=false", "-o", out)
		return Values{"cpu": cpuOf(build).Seconds(), "time": time.Since(began).Seconds()}
	},
}
