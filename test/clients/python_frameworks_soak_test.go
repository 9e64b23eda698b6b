//go:build soak && unix

package clients

import (
	"database/sql"
	"fmt"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// Each example that needs a framework begins with the name of its file.
func TestExamplesOfThePythonGuideRunInTheirFrameworks(t *testing.T) {
	s := newPythonSite(t, "sqlite")
	const prelude = "import holdfast, os\nlocks = holdfast.connect(os.environ['HOLDFAST_STORE'])"
	for _, block := range s.pythonExamples("docs/guides/python.md") {
		first, _, _ := strings.Cut(block, "\n")
		if file, named := strings.CutPrefix(first, "# "); named {
			servertest.WriteFile(t, s.dir, file, prelude, block)
		}
	}
	for _, file := range []string{"api.py", "exports.py"} { // These are in the recipes.
		servertest.WriteFile(t, s.dir, file, prelude, s.namedExample(file))
	}
	s.run("python3 -m unittest guide_frameworks")
}

// namedExample returns the Python or Node example that begins with the name of a file.
func (s *site) namedExample(file string) string {
	python := slices.Concat(s.pythonExamples("docs/guides/python.md"), s.pythonExamples("docs/recipes/python.md"))
	for _, block := range slices.Concat(python, s.nodeExamples("docs/recipes/node.md")) {
		if first, _, _ := strings.Cut(block, "\n"); first == "# "+file || first == "// "+file {
			return block
		}
	}
	s.Fatalf("no guide or recipe has the example %s", file)
	return ""
}

// MySQL's default isolation gives the login a snapshot, and PostgreSQL's does not.
func TestFastAPIExampleLosesNoUpdateBesideASessionAndALogin(t *testing.T) {
	t.Parallel()
	const variants, requests, atOnce = 6, 60, 6 // see fee_site.py
	for name, open := range map[string]func(*testing.T) (string, *sql.DB){
		"postgres": func(t *testing.T) (string, *sql.DB) {
			url := pgtest.Shared(t).DatabaseURL(t)
			db, err := sql.Open("pgx", url)
			servertest.Check(t, err)
			t.Cleanup(func() { db.Close() })
			return url, db
		},
		"mysql": func(t *testing.T) (string, *sql.DB) {
			url := mysqltest.Shared(t).URL(t)
			return url, mysqltest.Open(t, url)
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, addr := newHostSite(t)
			url, db := open(t)
			s.env = append(s.env, "DATABASE_URL="+url)
			if name == "postgres" { // The other case keeps its locks in Redis.
				s.env = append(s.env, "HOLDFAST_STORE="+url)
			}
			_, err := db.Exec("CREATE TABLE invoices (id integer PRIMARY KEY, amount integer)")
			servertest.Check(t, err)
			servertest.WriteFile(t, s.dir, "api.py", "import holdfast as locks, holdfast", s.namedExample("api.py"))
			s.startHost("host.log", "uvicorn --workers 2 --no-access-log fee_site:site --port $PORT")
			testutil.Eventually(t, "both workers have started", func() bool {
				log, _ := os.ReadFile(s.dir + "/host.log")
				return strings.Count(string(log), "startup complete") == 2 && servertest.Listening(addr) == nil
			})
			for n := range variants {
				_, err := db.Exec(fmt.Sprintf("INSERT INTO invoices VALUES (%d, 0)", n))
				servertest.Check(t, err)
				var callers sync.WaitGroup
				for range atOnce {
					callers.Go(func() {
						for range requests / atOnce {
							s.post(fmt.Sprintf("http://%s/%d/invoices/%[2]d/fees", addr, n))
						}
					})
				}
				callers.Wait()
				var amount int
				servertest.Check(t, db.QueryRow(fmt.Sprint("SELECT amount FROM invoices WHERE id = ", n)).Scan(&amount))
				if amount != requests {
					t.Fatalf("variant %d: %d requests have added %d", n, requests, amount)
				}
			}
		})
	}
}

// post expects the status 200. It uses a new connection, which any worker can accept.
func (s *site) post(url string) {
	client := http.Client{Timeout: testutil.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Post(url, "", nil)
	if err != nil {
		s.Error(err)
		return
	}
	defer reply.Body.Close()
	if reply.StatusCode != http.StatusOK {
		s.Errorf("%s: got %s", url, reply.Status)
	}
}

func TestPythonChildLocksAfterItsParentHasKeptOtherThreadsFromRunning(t *testing.T) {
	t.Parallel()
	for agent, wrapper := range map[string]string{"private": "", "shared": "holdfast agent -- "} {
		t.Run(agent, func(t *testing.T) {
			newSite(t, "sqlite").run(wrapper + `python3 "$ROOT/test/clients/testdata/late_fork.py"`)
		})
	}
}

func TestPythonLocksHoweverGreenletsArePatchedIn(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ library, patch, when string }{
		"everything":          {"gevent", "monkey.patch_all()", "first"},
		"after_a_lock":        {"gevent", "monkey.patch_all()", "late"},
		"no_threads":          {"gevent", "monkey.patch_all(thread=False)", "first"},
		"as_by_grequests":     {"gevent", "monkey.patch_all(thread=False, select=False)", "late"},
		"no_sockets":          {"gevent", "monkey.patch_all(socket=False, time=False)", "first"},
		"only_sockets":        {"gevent", "monkey.patch_socket()", "first"},
		"nothing":             {"gevent", "None", "first"},
		"eventlet":            {"eventlet", "monkey.monkey_patch()", "first"},
		"eventlet_no_threads": {"eventlet", "monkey.monkey_patch(thread=False)", "first"},
	} {
		for agent, wrapper := range map[string]string{"private": "", "shared": "holdfast agent -- "} {
			t.Run(name+"/"+agent, func(t *testing.T) {
				const script = `%spython3 -W ignore "$ROOT/test/clients/testdata/greenlets.py" %s '%s' %s`
				if out := newPythonSite(t, "sqlite").run(fmt.Sprintf(script, wrapper, c.library, c.patch, c.when)); out != "" {
					t.Errorf("unexpected output:\n%s", out)
				}
			})
		}
	}
}
