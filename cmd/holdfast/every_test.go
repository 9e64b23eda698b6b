//go:build linux

package main

import (
	"strings"
	"syscall"
	"testing"

	"github.com/holdfast-go/holdfast/cmd/holdfast/internal/exit"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Forty processes start together, half of them with --no-wait. One runs the job, and the
// others exit with 0 and no output while it is still running.
func TestEveryRunsOnce(t *testing.T) {
	const processes = 40
	list := []stores.Store{stores.Named("sqlite")}
	if testutil.Soak {
		list = append(stores.Without(stores.Quorum), stores.RedisCluster)
	}
	for _, s := range list {
		t.Run(s.Name, func(t *testing.T) {
			e, url := newTestEnv(t), s.URL(t)
			e.command("holdfast", "init", "--store", url).start().wantExit(0)
			exited := make(chan *process, processes)
			for i := range processes {
				noWait := []string{"--no-wait=false", "--no-wait"}[i%2]
				r := e.holdfast("--every", "1h", noWait, "job", "--", "sh", "-c", "echo ran >>runs; hold up stop")
				r.Env = append(r.Env, "HOLDFAST_STORE="+url)
				r.start()
				go func() { <-r.done; exited <- r }()
			}
			for i := range processes {
				if i == processes-1 {
					e.write("stop", "")
				}
				r := testutil.Receive(t, "a run to exit", exited)
				if r.wantExit(0); r.out.String()+r.err.String() != "" {
					t.Errorf("a run printed %q and %q", r.out, r.err)
				}
			}
			if got := e.read("runs"); got != "ran\n" {
				t.Errorf("the job wrote %q, want one line", got)
			}
		})
	}
}

// A second attempt would take the run's own record for that of another run, and exit with 0.
func TestEveryFailsIfItsStartIsUnconfirmed(t *testing.T) {
	t.Parallel()
	link := redistest.NewLink(t, redistest.Start(t, redistest.Spec{}).Addr())
	e, url := newTestEnv(t), "redis://"+link.Addr()+"?"+redistest.NoPause
	e.holdfast("--store", url, "--every", "1h", "loads-scripts", "--", "true").start().wantExit(0)
	link.DropReplies(`"period_ns"`)
	run := e.holdfast("--store", url, "--every", "1h", "--ttl", "9s", "--wait", "1m", "job", "--", "echo", "ran").start()
	run.wantExit(exit.Unavailable)
	if out, text := run.out.String(), run.err.String(); out != "" || !strings.Contains(text, "may count for this tick or period") {
		t.Errorf("the run printed %q and %q", out, text)
	}
}

func TestSignalDuringAnUnconfirmedStartIsReported(t *testing.T) {
	t.Parallel()
	server := redistest.Start(t, redistest.Spec{})
	link := redistest.NewLink(t, server.Addr())
	e, url := newTestEnv(t), "redis://"+link.Addr()+"?"+redistest.NoPause
	e.holdfast("--store", url, "--every", "1h", "loads-scripts", "--", "true").start().wantExit(0)
	link.DropReplies(`"period_ns"`)
	run := e.holdfast("--store", url, "--every", "1h", "--ttl", "10m", "job", "--", "echo", "ran").start()
	testutil.Eventually(t, "the run is on record", func() bool {
		show := e.command("holdfast", "show", "--store", server.URL(), "--json", "job").start()
		return show.awaitExit() == 0 && strings.Contains(show.out.String(), `"last_run"`)
	})
	run.signal(syscall.SIGTERM)
	run.wantExit(exit.SignalBase + int(syscall.SIGTERM))
	if out, text := run.out.String(), run.err.String(); out != "" || !strings.Contains(text, "may count for this tick or period") {
		t.Errorf("the run printed %q and %q", out, text)
	}
}
