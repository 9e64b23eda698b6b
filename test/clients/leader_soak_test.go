//go:build soak && unix

package clients

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const (
	leaderTTL       = 6 * time.Second
	progressTimeout = 3 * time.Second
	turnPause       = 200 * time.Millisecond

	// The TTL that the manual advises for Sentinel, and a failover that it must outlast.
	sentinelTTL, sentinelOutage = 80 * time.Second, 33 * time.Second
)

// A candidate is a process that campaigns in a loop. It reports each step, and waits for the reply.
type candidate struct {
	*site
	ready         atomic.Bool
	turns, writes atomic.Int64
	end           atomic.Value // the code with which its latest term has ended
	orders        chan string  // for its next turn
	wake          chan struct{}
}

// The orders for a turn.
const (
	hang  = "hang"  // the turn waits until wake is closed
	idle  = "idle"  // it waits for the end of the lease
	block = "block" // it stops the event loop, or keeps the GIL, for three TTLs
	spin  = "spin"  // it reports progress for two TTLs without a pause
)

func (c *candidate) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	switch r.URL.Path {
	case "/ready":
		c.ready.Store(true)
	case "/turn":
		c.turns.Add(1)
		fmt.Fprint(w, c.nextOrder(r))
	case "/write":
		c.writes.Add(1)
	case "/end":
		c.end.Store(r.URL.RawQuery)
	}
}

func (c *candidate) nextOrder(r *http.Request) (order string) {
	select {
	case order = <-c.orders:
	case <-time.After(turnPause):
	}
	if order == hang {
		select {
		case <-c.wake:
		case <-r.Context().Done():
		}
	}
	return order
}

// order returns when a turn has got the order.
func (c *candidate) order(order string) {
	select {
	case c.orders <- order:
	case <-time.After(testutil.Timeout):
		c.Fatalf("no turn has taken the order %q", order)
	}
}

func (s *site) candidateCommand(language string) string {
	switch language {
	case "python":
		return `python3 "$ROOT/test/clients/testdata/leader.py"`
	case "node":
		return `node "$ROOT/test/clients/testdata/leader.mjs"`
	}
	self, err := os.Executable()
	servertest.Check(s, err)
	return fmt.Sprintf("env %s=1 '%s' -test.run=TestLeaderWithoutProgressIsReplaced", goCandidateVariable, self)
}

func (s *site) startCandidate(name, command string) *candidate {
	c := &candidate{site: s, orders: make(chan string), wake: make(chan struct{})}
	server := httptest.NewServer(c)
	s.Cleanup(server.Close)
	s.env = append(s.env, "BACKEND="+server.URL)
	s.startHost(name+".log", command)
	testutil.Eventually(s, "the "+name+" is ready", c.ready.Load)
	return c
}

func (s *site) startLeaderAndStandby(command string, ttl time.Duration) (leader, standby *candidate) {
	s.env = append(s.env, fmt.Sprint("TTL=", ttl.Seconds()), fmt.Sprint("PROGRESS_TIMEOUT=", progressTimeout.Seconds()))
	leader = s.startCandidate("leader", command)
	leader.awaitWrite()
	return leader, s.startCandidate("standby", command)
}

func (c *candidate) awaitWrite() {
	c.Helper()
	before := c.writes.Load()
	testutil.Eventually(c, "the candidate writes", func() bool { return c.writes.Load() > before })
}

// wantStillLeading checks that c is in its first term, and that the standby has had none.
func (c *candidate) wantStillLeading(standby *candidate) {
	c.Helper()
	if end, turns := c.end.Load(), standby.turns.Load(); end != nil || turns > 0 {
		c.Fatalf("the leader has ended with %v, and the standby has taken %d turns; want neither", end, turns)
	}
	c.awaitWrite()
}

// wantReplacedAfter gives c an order that ends its progress. Its successor must lead within
// limit, and c must learn the cause without another write.
func (c *candidate) wantReplacedAfter(order string, successor *candidate, limit time.Duration) {
	c.Helper()
	c.order(order)
	start, writes := time.Now(), c.writes.Load()
	successor.awaitWrite()
	took := time.Since(start)
	if c.Logf("replaced %v after the order %q", took, order); took > limit {
		c.Errorf("want that within %v", limit)
	}
	close(c.wake)
	testutil.Eventually(c, "the term ends", func() bool { return c.end.Load() != nil })
	if end, more := c.end.Load(), c.writes.Load()-writes; end != "no_progress" || more > 0 {
		c.Errorf("got the end %q after %d more writes, want no_progress after none", end, more)
	}
}

// slack allows for a standby's polls, and for a busy machine.
const slack = 5 * time.Second

func TestLeaderWithoutProgressIsReplaced(t *testing.T) {
	if os.Getenv(goCandidateVariable) != "" {
		t.Fatal(runGoCandidate())
	}
	for _, store := range stores.Variants() {
		for _, language := range recipeLanguages {
			t.Run(store.Name+"/"+language, func(t *testing.T) {
				s := newSite(t, store.Name)
				first, second := s.startLeaderAndStandby(s.candidateCommand(language), leaderTTL)
				time.Sleep(2 * leaderTTL)
				first.wantStillLeading(second)
				first.wantReplacedAfter(idle, second, progressTimeout+slack) // although it campaigns again at once
				second.wantReplacedAfter(hang, first, progressTimeout+leaderTTL+slack)
			})
		}
	}
}

func TestLeaderOfABlockedProcessIsReplacedButNotThatOfABusyOne(t *testing.T) {
	for _, store := range recipeStores {
		for language := range workers {
			for agent, wrapper := range wrappers {
				t.Run(store+"/"+language+"/"+agent, func(t *testing.T) {
					s := newSite(t, store)
					leader, standby := s.startLeaderAndStandby(wrapper+s.candidateCommand(language), leaderTTL)
					leader.order(spin)
					leader.awaitWrite()
					leader.wantStillLeading(standby)
					leader.wantReplacedAfter(block, standby, progressTimeout+leaderTTL+slack)
				})
			}
		}
	}
}

func TestLeaderWithProgressOutlastsTheOutageOfItsTTL(t *testing.T) {
	for _, store := range recipeStores {
		for _, language := range recipeLanguages {
			t.Run(store+"/"+language, func(t *testing.T) {
				t.Parallel()
				d := stores.Named(store).StartWith(t, stores.Options{Durable: true})
				s := siteAt(t, d.URL, root, binDir(t))
				leader, standby := s.startLeaderAndStandby(s.candidateCommand(language), sentinelTTL)
				time.Sleep(sentinelTTL/3 - 2*time.Second) // The outage then begins just before a renewal.
				d.Servers[0].Kill()
				time.Sleep(sentinelOutage)
				d.Servers[0].Restart()
				time.Sleep(sentinelTTL - sentinelOutage)
				leader.wantStillLeading(standby)
			})
		}
	}
}

func TestLeaderWithProgressIsNoProblemInTheConsole(t *testing.T) {
	for _, store := range recipeStores {
		t.Run(store, func(t *testing.T) {
			s := newSite(t, store)
			leader, standby := s.startLeaderAndStandby(s.candidateCommand("node"), sentinelTTL)
			pages, err := console.New(s.client(), &console.Options{NoAuth: true})
			servertest.Check(t, err)
			server := httptest.NewServer(pages)
			defer server.Close()
			for start := time.Now(); time.Since(start) < sentinelTTL; time.Sleep(5 * time.Second) {
				for path, want := range map[string]string{
					"/api/v1/locks?q=leader":      `"total":1,`,
					"/api/v1/locks?state=problem": `"total":0,`,
					"/metrics":                    "holdfast_store_oldest_blocking_hold_seconds 0\n",
				} {
					if _, body, err := fetch(server.URL + path); !strings.Contains(body, want) {
						t.Fatalf("%s after %v: want %q in %s (%v)", path, time.Since(start), want, body, err)
					}
				}
			}
			leader.wantStillLeading(standby)
			if out := s.run("holdfast leader leader"); !strings.Contains(out, "node") {
				t.Errorf("got the leader %q, want node", out)
			}
		})
	}
}
