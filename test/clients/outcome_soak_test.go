//go:build soak && unix

package clients

import (
	"fmt"
	"os"
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// releasedTree returns the source of the last release.
func releasedTree(tb testing.TB) string {
	releases, err := os.ReadFile(root + "/test/compat/RELEASES")
	servertest.Check(tb, err)
	fields := strings.Fields(string(releases))
	return servertest.SourceTree(tb, fields[len(fields)-1])
}

// A job is a tick or a period for which two machines run the same script.
type job struct {
	*site
	name     string
	machines []*exec.Cmd
}

func (j *job) start(command, outage string) {
	j.Cleanup(func() {
		if output, _ := os.ReadFile(j.dir + "/output"); j.Failed() {
			j.Logf("%s:\n%s", j.name, output)
		}
	})
	for _, machine := range []string{"one", "two"} {
		j.machines = append(j.machines, j.site.start(fmt.Sprintf("%s %s %s >>output 2>&1", command, machine, outage)))
	}
}

func (j *job) checkOneSuccess(t *testing.T) {
	for _, machine := range j.machines {
		if err := machine.Wait(); err != nil {
			t.Error(err)
		}
	}
	runs, _ := os.ReadFile(j.dir + "/runs")
	output, _ := os.ReadFile(j.dir + "/output")
	record, err := admin.Of(j.client()).Record(t.Context(), "job")
	servertest.Check(t, err)
	if string(runs) != "attempt 1\n" || record.LastRun.Outcome != holdfast.RunSucceeded {
		t.Errorf("got the runs %q and the outcome %q, want one success", runs, record.LastRun.Outcome)
	}
	for _, want := range []string{"result: done", "result: skipped"} {
		if !strings.Contains(string(output), want) {
			t.Errorf("no machine has printed %q", want)
		}
	}
}

// All jobs share one outage. Each has its own prefix in that Redis.
func TestJobSucceedsOnceIfTheStoreRestartsAsItEnds(t *testing.T) {
	const downtime = 15 * time.Second
	testutil.NeedCommand(t, "python3")
	testutil.NeedCommand(t, "node")
	t.Parallel()
	redis, signals := stores.Named("redis").StartWith(t, stores.Options{Durable: true}), t.TempDir()
	released, bin := releasedTree(t), binDir(t)
	var jobs []*job
	for _, c := range []struct{ clients, tree, kind string }{
		{"current", root, "tick"},
		{"current", root, "period"},
		{"released", released, "tick"},
	} {
		for _, agent := range []string{"private", "shared"} {
			for interpreter, script := range map[string]string{"python3": "job.py", "node": "job.cjs"} {
				url := stores.WithParam(redis.URL, "prefix="+servertest.Name())
				j := &job{site: siteAt(t, url, c.tree, bin), name: strings.Join([]string{c.clients, c.kind, interpreter, agent}, "/")}
				j.start(fmt.Sprintf("%s%s '%s/test/clients/testdata/%s' %s", wrappers[agent], interpreter, root, script, c.kind), signals+"/outage")
				jobs = append(jobs, j)
			}
		}
	}
	for _, j := range jobs {
		for _, file := range []string{"one.started", "two.started", "runs"} {
			j.awaitFile(file)
		}
	}
	redis.Servers[0].Stop()
	servertest.WriteFile(t, signals, "outage")
	time.Sleep(downtime)
	redis.Servers[0].Restart()
	for _, j := range jobs {
		t.Run(j.name, j.checkOneSuccess)
	}
}
