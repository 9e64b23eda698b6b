//go:build soak && unix

package clients

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The longer block also outlasts the agent's memory of a poll, and the clients' limits on a request.
func TestTasksThatAdoptRunAlthoughOneBlocksTheirLoop(t *testing.T) {
	t.Parallel()
	for _, store := range []string{"sqlite", "redis", "postgres"} {
		for agent, wrapper := range wrappers {
			seconds := "4"
			if store == "redis" && agent == "shared" {
				seconds = "35"
			}
			t.Run("python/"+store+"/"+agent, func(t *testing.T) {
				newSite(t, store).run(wrapper + pythonScenario + "adopt_and_block " + seconds)
			})
			t.Run("node/"+store+"/"+agent, func(t *testing.T) {
				newNodeSite(t, store).run(wrapper + "node scenarios.mjs adoptAndBlock " + seconds)
			})
		}
	}
}

// exportsPrelude has what the recipe leaves to its reader.
const exportsPrelude = `import holdfast as locks, holdfast, os, pathlib, time

def write_export():
    pathlib.Path("started").touch()
    while not os.path.exists("finish"):
        time.sleep(0.02)
`

func TestDjangoViewHandsItsLockToACeleryTask(t *testing.T) {
	t.Parallel()
	for agent, wrapper := range wrappers {
		t.Run(agent, func(t *testing.T) {
			s, addr := newHostSite(t)
			broker := redistest.Start(t, redistest.Spec{})
			s.env = append(s.env, "BROKER="+broker.URL())
			servertest.WriteFile(t, s.dir, "exports.py", exportsPrelude, s.namedExample("exports.py"))
			request := func(when string, want int) {
				t.Helper()
				if status, body, err := fetch("http://" + addr); status != want {
					t.Fatalf("%s: got %d %q, %v; want %d", when, status, body, err, want)
				}
			}
			awaitLog := func(text string) {
				t.Helper()
				testutil.Eventually(t, "Celery logs "+text, func() bool { return strings.Contains(s.run("cat celery.log"), text) })
			}

			s.startHost("django.log", wrapper+"gunicorn --workers 2 --access-logfile - export_site:site --bind "+addr)
			testutil.Eventually(t, "Django listens", func() bool { return servertest.Listening(addr) == nil })
			request("at first", http.StatusAccepted)
			request("while the task is queued", http.StatusConflict)
			// A broker may deliver a task twice. The second one fails, and Celery logs its error.
			broker.Do("LPUSH", "celery", broker.Do("LINDEX", "celery", 0))

			s.run("touch celery.log")
			s.startHost("celery.log", wrapper+"celery -A export_site:app worker --concurrency 2 --loglevel INFO")
			s.awaitFile("started")
			awaitLog("LostError")
			request("while the task runs", http.StatusConflict)

			servertest.WriteFile(t, s.dir, "finish")
			awaitLog("succeeded")
			request("after the task", http.StatusAccepted)

			// An agent writes to the same log as its program.
			if logs := s.run("cat django.log celery.log"); strings.Contains(logs, "hf1_") {
				t.Error("a log shows the handle")
			}
		})
	}
}

// plannedPrelude lets the examples' work end as the file plan says.
const plannedPrelude = `import holdfast as locks, holdfast
from planned import attempt as write_export, attempt as write_index`

// startCelery starts a worker for the recipes' tasks, whose retries come at once.
func startCelery(t *testing.T) *site {
	s, _ := newHostSite(t)
	s.env = append(s.env, "BROKER="+redistest.Start(t, redistest.Spec{}).URL())
	for _, file := range []string{"exports.py", "indexes.py"} {
		servertest.WriteFile(t, s.dir, file, plannedPrelude, s.namedExample(file))
	}
	s.run("touch celery.log")
	s.startHost("celery.log", "celery -A export_site:app worker --include indexes --concurrency 2 --loglevel INFO")
	return s
}

// followPlan makes a call that queues a task, waits until Celery logs its end, and returns the token of each attempt.
func (s *site) followPlan(plan, call, end string) []string {
	s.Helper()
	read := func(file string) string { text, _ := os.ReadFile(s.dir + "/" + file); return string(text) }
	before := strings.Count(read("celery.log"), end)
	servertest.WriteFile(s, s.dir, "plan", plan)
	servertest.WriteFile(s, s.dir, "attempts")
	s.run("python3 -c 'import export_site, exports, indexes; " + call + "'")
	testutil.Eventually(s, "Celery logs "+end, func() bool { return strings.Count(read("celery.log"), end) > before })
	return strings.Fields(read("attempts"))
}

func TestCeleryTaskKeepsItsLockThroughRetries(t *testing.T) {
	s := startCelery(t)
	const start = "assert exports.start_export(None).status_code == 202" // So each case has freed the lock.
	for _, c := range []struct{ plan, end string }{
		{"fail fail succeed", "succeeded"},
		{"fail fail fail fail", "raised unexpected: ConnectionError"},
		{"crash", "WorkerLostError"},
	} {
		tokens := s.followPlan(c.plan, start, c.end)
		if len(tokens) != len(strings.Fields(c.plan)) || len(slices.Compact(slices.Clone(tokens))) != 1 {
			t.Errorf("%s: got the tokens %q, want the same one for each attempt", c.plan, tokens)
		}
	}
	s.run(`holdfast run --no-wait lock:export -- false || test $? = 75
		holdfast unlock --now --yes lock:export`)
	s.followPlan("succeed", start, "succeeded")
	if strings.Contains(s.run("cat celery.log"), "hf1_") {
		t.Error("the log shows a handle")
	}
}

func TestCeleryTaskThatLocksByNameOutlastsAFailureAndACrash(t *testing.T) {
	if tokens := startCelery(t).followPlan("fail crash succeed", "indexes.refresh_index.delay()", "succeeded"); len(tokens) != 3 {
		t.Errorf("got the tokens %q, want three attempts", tokens)
	}
}

func TestNodeRecipesRunInBullMQ(t *testing.T) {
	t.Parallel()
	// Retries come at once, and BullMQ notices a dead worker soon.
	quick := strings.NewReplacer("backoff: 60_000", "backoff: 50", "}, { connection }", "}, workerOptions", "}), { connection }", "}), workerOptions")
	const prelude = "const workerOptions = { connection, lockDuration: 5000, stalledInterval: 1000, maxStalledCount: 5 };"
	for _, scenario := range []string{"handles", "names"} {
		t.Run(scenario, func(t *testing.T) {
			s, _ := newHostSite(t)
			s.env = append(s.env, "BROKER="+redistest.Start(t, redistest.Spec{}).URL())
			for file, names := range map[string]string{"exports.mjs": "queue, requestExport, exporter", "indexes.mjs": "indexer"} {
				servertest.WriteFile(t, s.dir, file, prelude, quick.Replace(s.namedExample(file)), "export { "+names+" };")
			}
			s.run(`mkdir node_modules; ln -s "$ROOT/clients/node" node_modules/holdfast; ln -s "$ROOT/build/hosts/node_modules/bullmq" node_modules
				cp "$HOSTS/export_jobs.mjs" .; node export_jobs.mjs ` + scenario)
		})
	}
}
