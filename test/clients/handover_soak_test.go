//go:build soak && unix

package clients

import (
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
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

// exportsPrelude has what the guide's example leaves to its reader.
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
			guide, err := os.ReadFile(root + "/docs/guides/python.md")
			servertest.Check(t, err)
			examples := fencedBlocks(string(guide), "python")
			i := slices.IndexFunc(examples, func(block string) bool { return strings.Contains(block, "def start_export") })
			if i < 0 {
				t.Fatal("the guide has no view named start_export")
			}
			servertest.WriteFile(t, s.dir, "exports.py", exportsPrelude, examples[i])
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
