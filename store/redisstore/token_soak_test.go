//go:build soak

package redisstore_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"strconv"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

// The test binary runs itself as the processes that take locks. The variable
// says so, and gives what grants needs.
const granteeEnv = "HOLDFAST_TEST_GRANTEE"

const (
	grantees = 4   // processes
	hands    = 25  // goroutines of each, which take one lock after another
	names    = 200 // that all share: k0, k1 and so on
)

// Four processes take locks while the server loses scripts, counters, connections, and
// everything. The tokens of each name grow, in the order of grants.
func TestTokensGrow(t *testing.T) {
	if args := os.Getenv(granteeEnv); args != "" {
		take(t, words(args))
		return
	}
	// Not parallel: the load would starve the tests that use short TTLs.
	for layout, n := range map[redisstore.Layout]int{redisstore.HashLayout: 100_000, redisstore.StringLayout: 20_000} {
		t.Run(string(layout), func(t *testing.T) {
			s := newSite(t, redistest.Start(t, redistest.Spec{}), layout)
			s.grants(n, s.counter, defaultTokenTTL, "tokens=own")
		})
	}
}

// The same with Redisson's counter, which is kept for ever.
func TestRedissonTokensGrow(t *testing.T) {
	s := newSite(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	s.grants(20_000, s.redissonCounter, -1, "tokens=redisson")
}

const defaultTokenTTL = 24 * time.Hour

// grants has processes take so many locks, and checks their tokens and the TTL of the
// counters.
func (s *site) grants(n int, counter func(string) string, ttl time.Duration, tokens string) {
	s.Helper()
	path, each := s.TempDir()+"/log", testutil.Rounds(s, n, n)/grantees/hands
	log := openLog(s, path)
	begin, over := time.Now(), make(chan struct{})
	var processes, troubles sync.WaitGroup
	for i := range grantees {
		processes.Go(func() {
			cmd := exec.Command(os.Args[0], "-test.run=^TestTokensGrow$")
			cmd.Env = append(os.Environ(), "GORACE=atexit_sleep_ms=0",
				fmt.Sprintf("%s=%s %s %d %d", granteeEnv, s.url(s.Addr(), tokens, "timeout=3s"), path, i, each))
			if out, err := cmd.CombinedOutput(); err != nil {
				s.Errorf("%v\n%s", err, out)
			}
		})
	}
	half := list("DEL") // of the counters; the other half stays
	for i := range names / 2 {
		half = append(half, counter(fmt.Sprint("k", i)))
	}
	flushes := 0
	troubles.Go(func() {
		for i := 1; s.calm(over, 100*time.Millisecond); i++ {
			s.checkCounter(counter("k0"), ttl)
			s.Do(half...)
			if i%5 == 0 {
				note(s, log, "flush")
				s.Do("FLUSHALL")
				note(s, log, "flushed")
				flushes++
			}
			// Nobody tells a waiter that the server forgot the holder. It looks when it is
			// connected again.
			for _, command := range []string{"SCRIPT FLUSH", "CLIENT KILL TYPE normal", "CLIENT KILL TYPE pubsub"} {
				s.Do(list(command)...)
			}
		}
	})
	processes.Wait()
	close(over)
	troubles.Wait()
	got := s.grown(path)
	if want := each * grantees * hands; got != want {
		s.Errorf("%d grants, want %d", got, want)
	}
	s.Attr("seen", fmt.Sprintf("%d grants in %v; the server was flushed %d times", got, time.Since(begin).Round(time.Second), flushes))
}

// calm lets d pass, and reports false when all is over.
func (s *site) calm(over <-chan struct{}, d time.Duration) bool {
	select {
	case <-over:
		return false
	case <-time.After(d):
		return true
	}
}

// checkCounter checks what is left of a counter's life, if it is there.
func (s *site) checkCounter(key string, ttl time.Duration) {
	s.Helper()
	left := s.pttl(key)
	if ttl < 0 && left != -2 && left != -1 || ttl > 0 && left != -2 && (left <= 0 || left > ttl.Milliseconds()) {
		s.Errorf("the PTTL of %s is %d ms, want up to %v", key, left, ttl)
	}
}

// take takes locks in a process of its own: at a URL, noting them in a log, as a
// process with a number, so many times with each hand.
func take(t *testing.T, args []string) {
	c, log := openURL(t, args[0]), openLog(t, args[1])
	n, err := strconv.Atoi(args[3])
	if err != nil {
		t.Fatal(err)
	}
	var work sync.WaitGroup
	for i := range hands {
		work.Go(func() {
			hand := fmt.Sprint(args[2], ".", i)
			for range n {
				name := fmt.Sprint("k", rand.IntN(names))
				note(t, log, hand, "ask", name)
				l, err := c.Mutex(name, nil).Lock(t.Context())
				if err != nil {
					t.Error(err)
					return
				}
				note(t, log, hand, "got", l.Token())
				if err := unlock(l); errors.Is(err, holdfast.ErrLost) {
					note(t, log, hand, "lost")
				} else if err != nil {
					t.Error(err)
				}
			}
		})
	}
	work.Wait()
}
