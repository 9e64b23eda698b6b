//go:build soak && unix

package clients

import (
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const (
	recipeReplicas = 4
	pollPeriod     = 2 * time.Second
	briefHold      = 3 * time.Second // the limit on an answer whose path has /brief
	endlessChat    = 0               // the chat whose answer never ends
)

// A recipeService is several processes that serve the recipes of one page, each at a path.
type recipeService struct {
	*site
	locks   *holdfast.Client
	addrs   []string
	current atomic.Pointer[backend]
}

// newRecipeService returns a service without replicas.
func newRecipeService(t *testing.T, store string) *recipeService {
	s := &recipeService{site: newSite(t, store)}
	s.locks = s.client()
	s.newBackend()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		s.current.Load().ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	noValidName := "a}\t" + strings.Repeat("b", 1100)
	s.env = append(s.env, "BACKEND="+server.URL, "EMAIL="+noValidName, fmt.Sprint("PERIOD=", pollPeriod.Seconds()))
	return s
}

// newBackend gives the service empty data.
func (s *recipeService) newBackend() *backend {
	b := &backend{locks: s.locks}
	s.current.Store(b)
	return b
}

// startReplicas starts the processes of a program, and calls storeURL for each.
func (s *recipeService) startReplicas(program string, storeURL func() string) {
	command := s.installRecipes(program)
	for i := range recipeReplicas {
		addr := servertest.Addr(s)
		s.addrs = append(s.addrs, addr)
		s.env = append(s.env, "PORT="+servertest.Port(addr), "HOLDFAST_STORE="+storeURL())
		s.startHost(fmt.Sprint(i, ".log"), fmt.Sprintf(`sh -c 'echo $$ >%d.pid; exec "$@"' sh %s`, i, command))
		testutil.Eventually(s, "the replica replies", func() bool {
			_, _, err := fetch("http://" + addr + "/ready")
			return err == nil
		})
	}
}

// installRecipes copies a page's blocks into the site, and returns the command that serves them.
func (s *recipeService) installRecipes(program string) string {
	switch program {
	case "python":
		s.installPythonRecipes()
		return "uvicorn --no-access-log replica:app --port $PORT"
	case "wsgi":
		s.installPythonRecipes()
		return "gunicorn --threads 8 replica:wsgi --bind 127.0.0.1:$PORT"
	case "node":
		s.installNodeRecipes()
		return "node replica.mjs"
	}
	self, err := os.Executable()
	servertest.Check(s, err)
	return fmt.Sprintf("env %s=1 '%s' -test.run=TestRecipesWorkInSeveralProcesses", goReplicaVariable, self)
}

func (s *recipeService) installPythonRecipes() {
	s.env = append(s.env, "HOME="+servertest.Dir(s), "PATH="+hostTools(s)+":"+binDir(s)+":"+os.Getenv("PATH"),
		"PYTHONPATH="+root+"/clients/python/src:"+root+"/test/clients/testdata/recipes:"+root+"/build/hosts/python")
	for _, block := range s.pythonExamples("docs/recipes/python.md") {
		file, _, _ := strings.Cut(strings.TrimPrefix(block, "# "), "\n")
		servertest.WriteFile(s, s.dir, file, block)
		servertest.WriteFile(s, s.dir, "brief_"+file, strings.ReplaceAll(block, "max_hold=300", fmt.Sprint("max_hold=", briefHold.Seconds())))
	}
}

func (s *recipeService) installNodeRecipes() {
	s.linkNodePackages()
	s.run(`cp "$ROOT/test/clients/testdata/recipes/replica.mjs" .`)
	needsBullMQ := func(block string) bool { return strings.HasPrefix(block, "// ") } // TestNodeRecipesRunInBullMQ runs those.
	page := strings.Join(slices.DeleteFunc(s.nodeExamples("docs/recipes/node.md"), needsBullMQ), "\n")
	page = regexp.MustCompile(`(?m)^(async )?function `).ReplaceAllString(page, "export $0")
	servertest.WriteFile(s, s.dir, "page.mjs", page)
	servertest.WriteFile(s, s.dir, "brief_page.mjs", strings.ReplaceAll(page, "maxHoldMs: 300_000", fmt.Sprint("maxHoldMs: ", briefHold.Milliseconds())))
}

// request returns the body of a replica's reply, or the error's text.
func (s *recipeService) request(addr, path string) string {
	client := http.Client{Timeout: testutil.Timeout, Transport: &http.Transport{DisableKeepAlives: true}}
	reply, err := client.Post("http://"+addr+path, "", nil)
	if err != nil {
		return err.Error()
	}
	defer reply.Body.Close()
	body, err := io.ReadAll(reply.Body)
	if err != nil {
		return err.Error()
	}
	return strings.TrimSpace(string(body))
}

// replyCounts says how often each reply has come.
type replyCounts map[string]int

// A requestGroup is requests that were sent together.
type requestGroup struct {
	running sync.WaitGroup
	ended   atomic.Int64
	replies []string
}

// requestAll starts n requests, which it spreads over the replicas.
func (s *recipeService) requestAll(n int, path string) *requestGroup {
	g := &requestGroup{replies: make([]string, n)}
	for i := range n {
		addr := s.addrs[i%len(s.addrs)]
		g.running.Go(func() {
			g.replies[i] = s.request(addr, path)
			g.ended.Add(1)
		})
	}
	return g
}

// wantReplies waits for the requests, and compares their replies.
func (g *requestGroup) wantReplies(want replyCounts) error {
	g.running.Wait()
	got := replyCounts{}
	for _, reply := range g.replies {
		got[reply]++
	}
	if !maps.Equal(got, want) {
		return fmt.Errorf("got the replies %v, want %v", got, want)
	}
	return nil
}

// wantNoWarning looks for the warnings of all three clients.
func (s *recipeService) wantNoWarning() {
	if found := regexp.MustCompile(`.*( WARN |WARNING:holdfast|Warning: ).*`).FindString(s.run("cat *.log")); found != "" {
		s.Errorf("a replica has warned: %s", found)
	}
}
