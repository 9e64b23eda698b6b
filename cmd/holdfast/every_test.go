//go:build linux

package main

import (
	"maps"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Forty processes start together, half of them with --no-wait. One runs the job, and the
// others exit with 0 and no output while it is still running.
func TestEveryRunsOnce(t *testing.T) {
	const processes = 40
	stores := storeURLs{"sqlite": handoffStores["sqlite"]}
	if testutil.Soak {
		maps.Copy(stores, handoffStores)
		maps.Copy(stores, scriptStores)
		stores["cluster"] = clusterURL
	}
	for name, newURL := range stores {
		t.Run(name, func(t *testing.T) {
			e, url := newTestEnv(t), newURL(t)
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
