//go:build soak

package main

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// The order in which the two pipes are read varies, so this takes many runs.
func TestKeptOutputEndsWithTheErrorInEveryRun(t *testing.T) {
	const runs = 100
	testutil.NeedCommand(t, "python3")
	for _, store := range []string{"redis", "postgres"} {
		for program, script := range map[string]string{
			"python3": "for i in range(150): print('an ordinary line', i)\nraise ValueError('no orders')",
			"sh":      "for i in $(seq 300); do echo an ordinary line $i; done; echo ValueError: no orders >&2; exit 1",
		} {
			t.Run(store+"/"+program, func(t *testing.T) {
				e, url := newTestEnv(t), stores.Named(store).URL(t)
				e.write("script", script)
				var crontab strings.Builder
				for i := range runs {
					fmt.Fprintf(&crontab, "# holdfast: --name %s-%d\n%s%[1]s script\n", program, i, soon())
				}
				e.write("crontab", crontab.String())
				r := e.replica(url, "--keep-output", "--max-jobs=4")
				for n := range runs {
					testutil.Eventually(t, "another run fails", func() bool { return strings.Count(r.err.String(), `"finished"`) > n })
				}
				stopAll(r)
				for i := range runs {
					output := e.keptOutput(url, fmt.Sprintf("g/%s-%d", program, i))
					if !strings.HasSuffix(output, "\nValueError: no orders") || !strings.Contains(output, "an ordinary line") {
						t.Errorf("run %d has kept %q", i, output)
					}
				}
			})
		}
	}
}

func (e *testEnv) keptOutput(url, name string) string {
	e.t.Helper()
	jobs := e.command("holdfast", "jobs", "--json", "--store", url, name).start()
	jobs.wantExit(0)
	var job struct {
		LastFailure struct{ Output string } `json:"last_failure"`
	}
	if err := json.Unmarshal([]byte(jobs.out.String()), &job); err != nil {
		e.t.Fatal(err)
	}
	return job.LastFailure.Output
}
