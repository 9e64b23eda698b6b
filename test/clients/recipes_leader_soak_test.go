//go:build soak && unix

package clients

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
)

const (
	leaderTTL = 5 * time.Second
	turnPause = 200 * time.Millisecond
)

// errNoFailover is how the check of a hang must fail with a lock that renews itself.
var errNoFailover = errors.New("the standby has not taken over within two TTLs of the hang")

// A leaderProgram is a form of the leader's recipe in one language.
type leaderProgram struct{ language, form string }

func (p leaderProgram) String() string { return p.language + "/" + p.form }

var (
	plainLeaders  = []leaderProgram{{"go", "plain"}, {"python", "plain"}, {"node", "plain"}}
	fencedLeaders = []leaderProgram{{"python", "fenced"}, {"node", "fenced"}}
	allLeaders    = slices.Concat(plainLeaders, fencedLeaders)
)

// A candidate is a process that runs the recipe. It reports each step, and waits for the reply.
type candidate struct {
	*site
	pid           atomic.Int64
	turns, writes atomic.Int64
	result        atomic.Value // how the recipe has ended

	hangAt   atomic.Value // the step that gets no reply
	hanging  atomic.Bool
	failTurn atomic.Bool
}

func (c *candidate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	step := r.URL.Path[1:]
	switch step {
	case "ready":
		pid, _ := strconv.ParseInt(r.URL.RawQuery, 10, 64)
		c.pid.Store(pid)
	case "turn":
		c.turns.Add(1)
		time.Sleep(turnPause)
	case "write":
		c.writes.Add(1)
	case "end":
		c.result.Store(r.URL.RawQuery)
	}
	for c.hangAt.Load() == step && r.Context().Err() == nil {
		c.hanging.Store(true)
		time.Sleep(5 * time.Millisecond)
	}
	if step == "turn" && c.failTurn.Load() {
		fmt.Fprint(w, "failed")
		return
	}
	fmt.Fprint(w, 0)
}

// newLeaderSite returns a site that has the blocks of the program's page, and the command of a candidate.
func newLeaderSite(t *testing.T, store string, p leaderProgram) (s *recipeService, command string) {
	s = &recipeService{site: newSite(t, store)}
	s.env = append(s.env, "FORM="+p.form, fmt.Sprint("TTL=", leaderTTL.Seconds()))
	switch p.language {
	case "python":
		for _, file := range []string{"leader.py", "fenced_leader.py"} {
			servertest.WriteFile(t, s.dir, file, s.namedExample(file))
		}
		return s, `python3 "$ROOT/test/clients/testdata/recipes/leader.py"`
	case "node":
		s.installNodeRecipes()
		s.run(`cp "$ROOT/test/clients/testdata/recipes/leader.mjs" .`)
		return s, "node leader.mjs"
	}
	self, err := os.Executable()
	servertest.Check(t, err)
	return s, fmt.Sprintf("env %s=1 '%s' -test.run=TestRecipeForALeaderFailsOverAfterAHang", goCandidateVariable, self)
}

func (s *site) startCandidate(name, command, storeURL string) *candidate {
	c := &candidate{site: s}
	server := httptest.NewServer(c)
	s.Cleanup(server.Close)
	s.env = append(s.env, "BACKEND="+server.URL, "HOLDFAST_STORE="+storeURL)
	s.startHost(name+".log", command)
	testutil.Eventually(s, "the "+name+" is ready", func() bool { return c.pid.Load() != 0 })
	return c
}

// startLeaderAndStandby starts two candidates. Only the leader uses leaderURL.
func (s *site) startLeaderAndStandby(command, leaderURL string) (leader, standby *candidate) {
	leader = s.startCandidate("leader", command, leaderURL)
	leader.awaitWrite()
	return leader, s.startCandidate("standby", command, s.url)
}

func (c *candidate) awaitWrite() {
	c.Helper()
	before := c.writes.Load()
	testutil.Eventually(c, "the candidate writes or ends", func() bool { return c.writes.Load() > before || c.result.Load() != nil })
	if result := c.result.Load(); result != nil {
		c.Fatalf("got the end %q, want a write", result)
	}
}

func (c *candidate) hang(step string) {
	c.hangAt.Store(step)
	testutil.Eventually(c, "the leader hangs", c.hanging.Load)
}

func (c *candidate) stop() {
	servertest.Check(c, syscall.Kill(int(c.pid.Load()), syscall.SIGTERM))
	c.wake()
	c.wantEnd("stopped")
}

func (c *candidate) wantEnd(results ...string) {
	c.Helper()
	testutil.Eventually(c, "the recipe ends", func() bool { return c.result.Load() != nil })
	if got := c.result.Load().(string); !slices.Contains(results, got) {
		c.Errorf("got the end %q, want %s", got, strings.Join(results, " or "))
	}
}

// wantNoWorkAfter runs resume, and checks that the former leader then ends without another turn or write.
func (c *candidate) wantNoWorkAfter(resume func(), results ...string) {
	c.Helper()
	turns, writes := c.turns.Load(), c.writes.Load()
	resume()
	c.wantEnd(results...)
	if turns, writes := c.turns.Load()-turns, c.writes.Load()-writes; turns+writes > 0 {
		c.Errorf("the former leader has made %d turns and %d writes beside its successor", turns, writes)
	}
}

func (c *candidate) wake() { c.hangAt.Store("") }

// failOverAfterAHang checks that a healthy leader stays for three TTLs, and then lets it hang.
func failOverAfterAHang(leader, standby *candidate) error {
	time.Sleep(3 * leaderTTL)
	leader.awaitWrite()
	if standby.turns.Load() > 0 {
		return errors.New("the standby has worked beside a healthy leader")
	}
	leader.hang("turn")
	hung := time.Now()
	isLate := func() bool { return time.Since(hung) > 2*leaderTTL }
	testutil.Eventually(leader, "the standby leads or is late", func() bool { return standby.turns.Load() > 0 || isLate() })
	if standby.turns.Load() == 0 {
		return errNoFailover
	}
	leader.Logf("the standby took over after %.1f TTLs", time.Since(hung).Seconds()/leaderTTL.Seconds())
	return nil
}

func TestRecipeForALeaderFailsOverAfterAHang(t *testing.T) {
	if os.Getenv(goCandidateVariable) != "" {
		t.Fatal(runGoCandidate())
	}
	for _, store := range stores.Variants() {
		programs := plainLeaders
		if slices.Contains(recipeStores, store.Name) {
			programs = allLeaders
		}
		for _, p := range programs {
			t.Run(store.Name+"/"+p.String(), func(t *testing.T) {
				s, command := newLeaderSite(t, store.Name, p)
				cannotDetach := store.Name == "zookeeper" || store.Name == "redlock"
				if cannotDetach && p.language != "go" {
					s.startCandidate("leader", command, s.url).wantEnd("invalid")
					return
				}
				leader, standby := s.startLeaderAndStandby(command, s.url)
				servertest.Check(t, failOverAfterAHang(leader, standby))
				leader.wantNoWorkAfter(leader.wake, "LostError")
				standby.awaitWrite()
			})
		}
	}
}

func TestRecipeForALeaderFailsItsCheckWithALockThatRenewsItself(t *testing.T) {
	for _, language := range recipeLanguages {
		t.Run(language, func(t *testing.T) {
			s, command := newLeaderSite(t, "redis", leaderProgram{language, "renewed"})
			if err := failOverAfterAHang(s.startLeaderAndStandby(command, s.url)); !errors.Is(err, errNoFailover) {
				t.Errorf("got %v, want: %v", err, errNoFailover)
			}
		})
	}
}

func eachLeader(t *testing.T, programs []leaderProgram, test func(s *recipeService, command string)) {
	for _, p := range programs {
		t.Run(p.String(), func(t *testing.T) { test(newLeaderSite(t, "redis", p)) })
	}
}

func TestRecipeForALeaderReleasesOnACleanExit(t *testing.T) {
	eachLeader(t, allLeaders, func(s *recipeService, command string) {
		locks := s.client()
		leader, standby := s.startLeaderAndStandby(command, s.url)
		leader.awaitWrite()
		standby.stop()
		leader.awaitWrite()
		leader.hang("turn") // Python releases if the signal comes during a turn.
		leader.stop()
		lease, err := locks.Mutex("lock:leader", &holdfast.MutexOptions{Wait: leaderTTL / 4}).Lock(s.Context())
		servertest.Check(s, err)
		servertest.Check(s, lease.Unlock())
		s.wantNoWarning()
	})
}

func TestRecipeForALeaderStopsLeadingAfterAFailedTurn(t *testing.T) {
	eachLeader(t, allLeaders, func(s *recipeService, command string) {
		leader, standby := s.startLeaderAndStandby(command, s.url)
		leader.failTurn.Store(true)
		leader.wantEnd("failed")
		standby.awaitWrite()
	})
}

func TestRecipeForALeaderStopsLeadingWhenTheStoresRepliesAreLate(t *testing.T) {
	eachLeader(t, allLeaders, func(s *recipeService, command string) {
		direct, err := url.Parse(s.url)
		servertest.Check(s, err)
		link := servertest.NewLink(s, direct.Host)
		leader, standby := s.startLeaderAndStandby(command, link.URL(s.url))
		link.HoldReplies()
		standby.awaitWrite()
		leader.wantNoWorkAfter(link.Heal, "LostError", "UnavailableError")
		standby.awaitWrite()
	})
}

func TestRecipeForALeaderTakesNoTurnAfterALateDetach(t *testing.T) {
	eachLeader(t, []leaderProgram{{"python", "plain"}, {"node", "plain"}}, func(s *recipeService, command string) {
		leader, standby := s.startLeaderAndStandby(command, s.url)
		leader.hang("detached")
		standby.awaitWrite()
		leader.wantNoWorkAfter(leader.wake, "LostError")
	})
}

// A LostError in place of SystemExit would make a program stand by, and then lead again.
func TestRecipeForALeaderExitsAtSIGTERMAfterItsLockHasExpired(t *testing.T) {
	eachLeader(t, []leaderProgram{{"python", "plain"}, {"python", "fenced"}}, func(s *recipeService, command string) {
		leader, standby := s.startLeaderAndStandby(command, s.url)
		leader.hang("turn")
		standby.awaitWrite()
		servertest.Check(s, syscall.Kill(int(leader.pid.Load()), syscall.SIGTERM))
		leader.wantEnd("stopped")
	})
}
