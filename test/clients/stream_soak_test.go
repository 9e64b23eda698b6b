//go:build soak && unix

package clients

import (
	"fmt"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// The loop asks for 200 elections and then for 200 mutexes, and blocks before it reads a reply.
func TestBlockedLoopIsPromisedFewFreeLocks(t *testing.T) {
	t.Parallel()
	for language, c := range map[string]struct {
		program      string
		maxElections int
	}{"python": {pythonScenario + "ask_and_block", 4}, "node": {"node scenarios.mjs askAndBlock", 8}} {
		t.Run(language, func(t *testing.T) {
			s := newNodeSite(t, "redis")
			program, locks := s.start(c.program), s.client()
			s.awaitFile("started")
			time.Sleep(6 * time.Second)
			held := map[string]int{}
			for _, kind := range []string{"election", "mutex"} {
				for i := range 200 {
					if _, err := locks.Holder(t.Context(), fmt.Sprint(kind, i)); err == nil {
						held[kind]++
					}
				}
			}
			if held["election"] > c.maxElections || held["election"]+held["mutex"] > 64 {
				t.Errorf("the blocked loop holds %v", held)
			}
			s.run("touch done")
			servertest.Check(t, program.Wait())
		})
	}
}

// Each program holds one lease throughout, and takes and releases 20 others all the time.
func TestCallsOutlastSlowAndLostRepliesOfTheirAgent(t *testing.T) {
	t.Parallel()
	for name, fault := range map[string]func(*servertest.Link){
		"slow":  func(l *servertest.Link) { l.Delay(1500 * time.Millisecond) },
		"lost":  (*servertest.Link).Forget,
		"reset": (*servertest.Link).Reset,
	} {
		t.Run(name, func(t *testing.T) {
			s, addr := newNodeSite(t, "redis"), servertest.Addr(t)
			link := servertest.NewLink(t, addr)
			s.env = append(s.env, sidecarToken, "HOLDFAST_AGENT=http://"+link.Addr())
			s.startServer(addr, "holdfast agent --listen "+addr)
			programs := make(chan string)
			for _, program := range []string{pythonScenario + "churn tasks", pythonScenario + "churn threads", "node scenarios.mjs churn"} {
				go func() { programs <- s.run(program) }()
			}
			for _, file := range []string{"tasks", "threads", "node"} {
				s.awaitFile(file)
			}
			fault(link)
			time.Sleep(12 * time.Second)
			link.Delay(0)
			s.run("touch done")
			for range 3 {
				if out := <-programs; out != "" {
					t.Errorf("unexpected output:\n%.2000s", out)
				}
			}
		})
	}
}
