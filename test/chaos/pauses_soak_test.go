//go:build soak && unix

package chaos

import (
	"context"
	"fmt"
	"os"
	"os/signal"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// pausedEnv makes the test binary run as a client of TestBriefPauses. Its value is the store's URL.
const pausedEnv = "HOLDFAST_CHAOS_PAUSED"

// The other runs have a short TTL, and expect losses. Here clients with default options contend with
// brief holds. A holder, and then the servers, are paused for less than a third of the TTL, so no lease
// may be lost.
func TestBriefPauses(t *testing.T) {
	t.Parallel()
	var wg sync.WaitGroup
	busy := make(chan struct{}, 4)
	for _, s := range stores.All() {
		wg.Go(func() {
			busy <- struct{}{}
			defer func() { <-busy }()
			t.Run(s.Name, func(t *testing.T) { pauseBriefly(t, s.Start(t)) })
		})
	}
	wg.Wait()
}

func pauseBriefly(t *testing.T, d stores.Deployment) {
	program, err := os.Executable()
	servertest.Check(t, err)
	var clients []*servertest.Process
	for range 3 {
		clients = append(clients, servertest.Start(t, &servertest.Process{Path: program, Dir: t.TempDir(), Env: []string{pausedEnv + "=" + d.URL}}))
	}
	// after does something, and waits until c has printed a line n more times.
	after := func(do func(), c *servertest.Process, line string, n int) {
		n += strings.Count(c.Log(), line)
		do()
		testutil.Eventually(t, "a client prints "+line, func() bool {
			if !c.Running() {
				t.Fatalf("a client has failed: %s", strings.ReplaceAll(c.Log(), "released\n", ""))
			}
			return strings.Count(c.Log(), line) >= n
		})
	}
	contend := func() {
		for _, c := range clients {
			after(func() {}, c, "released", 5)
		}
	}
	for i, round := range []struct {
		length  time.Duration
		servers bool
	}{{8 * time.Second, false}, {2 * time.Second, true}, {8 * time.Second, true}} {
		contend()
		holder := clients[i]
		toggle := func() { servertest.Check(t, syscall.Kill(holder.Pid(), syscall.SIGUSR1)) }
		after(toggle, holder, "holding", 1)
		if round.servers {
			d.Pause(t, round.length)
		} else {
			servertest.Check(t, holder.Freeze())
			time.Sleep(round.length)
			servertest.Check(t, holder.Thaw())
		}
		after(toggle, holder, "released", 1)
	}
	contend()
}

// contendBriefly returns its first error. After SIGUSR1, it keeps its next lease until another one.
func contendBriefly(url string) error {
	keep := make(chan os.Signal, 1)
	signal.Notify(keep, syscall.SIGUSR1)
	c, err := holdfast.Open(context.Background(), url, nil)
	for err == nil {
		err = c.Do(context.Background(), "contended", func(_ context.Context, l *holdfast.Lease) error {
			select {
			case <-keep:
				fmt.Println("holding")
				<-keep
			case <-time.After(20 * time.Millisecond):
			}
			return l.Check()
		})
		if err == nil {
			fmt.Println("released")
		}
	}
	return err
}
