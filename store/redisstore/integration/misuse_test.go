package integration

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/testutil"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

type lockedFunc = func(context.Context, *holdfast.Lease) error

// waysToLock run a function under each kind of lock and each kind of release.
var waysToLock = map[string]func(ctx context.Context, c *holdfast.Client, name string, f lockedFunc) error{
	"mutex": func(ctx context.Context, c *holdfast.Client, name string, f lockedFunc) error {
		return c.Do(ctx, name, f)
	},
	"minimum hold": func(ctx context.Context, c *holdfast.Client, name string, f lockedFunc) error {
		return c.Mutex(name, &holdfast.MutexOptions{AtLeast: time.Minute}).Do(ctx, f)
	},
	"long TTL": func(ctx context.Context, c *holdfast.Client, name string, f lockedFunc) error {
		return c.Mutex(name, &holdfast.MutexOptions{TTL: 100 * time.Hour}).Do(ctx, f)
	},
	"reader": func(ctx context.Context, c *holdfast.Client, name string, f lockedFunc) error {
		return c.RWMutex(name, nil).RDo(ctx, f)
	},
	"writer": func(ctx context.Context, c *holdfast.Client, name string, f lockedFunc) error {
		return c.RWMutex(name, nil).Do(ctx, f)
	},
	"permit": func(ctx context.Context, c *holdfast.Client, name string, f lockedFunc) error {
		return c.Semaphore(name, 2, nil).Do(ctx, 1, f)
	},
}

// openReporting returns a client, and a function that closes it and returns its reports of mistakes.
// Close waits for the release of a lease whose loss a renewal has found first.
func openReporting(t *testing.T, url string) (*holdfast.Client, func() string) {
	var log testutil.Log
	c := mustOpen(t, url, &holdfast.Options{Observer: func(_ context.Context, e holdfast.Event) {
		if e.Kind == holdfast.Misused {
			fmt.Fprintf(&log, "%s %q: %v", e.LockKind, e.Name, e.Err)
		}
	}})
	return c, func() string {
		servertest.Check(t, c.Close(t.Context()))
		return strings.Join(log.Lines(), "\n")
	}
}

// writeUnderLock runs commands on the lock's key under a new client's first lock. It returns what
// the client has reported, and the result of the call.
func (e *testEnv) writeUnderLock(way string, commands ...string) (name, log string, err error) {
	name = fmt.Sprintf("cart:%x", time.Now().UnixNano())
	c, reports := openReporting(e.T, e.url(e.Addr()))
	err = waysToLock[way](e.Context(), c, name, func(context.Context, *holdfast.Lease) error {
		for _, command := range commands {
			e.Do(commandArgs(command, e.key(name))...)
		}
		return nil
	})
	return name, reports(), err
}

func manyFields(n int) string {
	command := "HSET KEY"
	for i := range n {
		command += fmt.Sprintf(" item%d secret", i)
	}
	return command
}

func TestDataAddedToALocksKeyIsReported(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		for _, c := range []struct{ way, command string }{
			{"mutex", "HSET KEY hat secret"},
			{"mutex", manyFields(200)},
			{"minimum hold", "HSET KEY hat secret"},
			{"long TTL", "HSET KEY hat secret"},
			{"reader", "HSET KEY hat secret"},
			{"writer", "HSET KEY hat secret"},
			{"writer", manyFields(200)},
			{"permit", "ZADD KEY 29999 secret"},
		} {
			name, log, err := e.writeUnderLock(c.way, c.command)
			if err != nil || !strings.Contains(log, "added data") || !strings.Contains(log, name) || strings.Contains(log, "secret") {
				e.Errorf("%s, %.30s: the error is %v, and the log %q", c.way, c.command, err, log)
			}
		}
		name, _, _ := e.writeUnderLock("mutex", "HSET KEY hat 2")
		if value := e.Do("HGET", e.key(name), "hat"); value != "2" || e.pttl(e.key(name)) <= 0 {
			e.Errorf("the report has changed the data or its TTL: %v", value)
		}
	})
}

func TestOverwrittenKeyIsNamedAsTheCauseOfTheLoss(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		for _, way := range []string{"mutex", "permit"} {
			_, log, err := e.writeUnderLock(way, "SET KEY secret")
			if !errors.Is(err, holdfast.ErrLost) || errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), "overwritten") {
				e.Errorf("%s: the error is %v, want only ErrLost with its cause", way, err)
			}
			if !strings.Contains(log, "overwritten") || strings.Contains(log, "secret") {
				e.Errorf("%s: the log has %q", way, log)
			}
		}
	})
}

func TestOtherLibrariesAreNotTakenForData(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		cases := [][]string{{"mutex"}, {"minimum hold"}, {"permit"}, {"mutex", "DEL KEY"}}
		if e.layout == redisstore.HashLayout {
			readers := "HSET KEY"
			for i := range 200 {
				readers += fmt.Sprintf(" %s%d 1", redissonOwner, i)
			}
			cases = append(cases, [][]string{
				{"reader"},
				{"writer"},
				{"reader", "HSET KEY " + redissonOwner + " 2"},
				{"reader", readers},
				{"mutex", "HSET KEY mode write " + redissonOwner + ":write 1"},
				{"mutex", "HSET KEY mode read"},
				{"mutex", "DEL KEY", "HSET KEY " + redissonOwner + " 1", "PEXPIRE KEY 30000"},
				{"mutex", "SET KEY 5f0c7d3a9be14c02a6d8e1f47b93c5aa PX 30000"},
			}...)
		} else {
			cases = append(cases, [][]string{
				{"mutex", "SET KEY worker-7 PX 30000"},
				{"mutex", "SET KEY 5f0c7d3a9be14c02a6d8e1f47b93c5aa"},
				{"mutex", "SET KEY rest:" + holdfastOwner + " PX 30000"},
			}...)
		}
		for _, c := range cases {
			if _, log, err := e.writeUnderLock(c[0], c[1:]...); log != "" || strings.Contains(fmt.Sprint(err), "application") {
				e.Errorf("%.80q: the error is %v, and the log %q", c, err, log)
			}
		}
	})
}

func TestDataIsLoggedOnceInABatchOfReleases(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	c := e.open()
	ctx, log := testutil.CaptureLog(t.Context())
	var leases []*holdfast.Lease
	for i := range 50 {
		l, err := c.Mutex(fmt.Sprint("cart:", i), nil).Lock(ctx)
		servertest.Check(t, err)
		e.Do("HSET", e.key(l.Name()), "hat", 2)
		leases = append(leases, l)
	}
	var wg sync.WaitGroup
	for _, l := range leases {
		wg.Go(func() { e.noError(nil, l.Unlock()) })
	}
	wg.Wait()
	if lines := log.Lines(); len(lines) != 1 || !strings.Contains(lines[0], "added data") || !strings.Contains(lines[0], "lock=cart:") {
		t.Errorf("the log has %q, want one warning", lines)
	}
}

func TestDataAtARedlocksKeyIsReported(t *testing.T) {
	t.Parallel()
	servers := redistest.StartSeveral(t, redistest.Spec{}, 3)
	c, reports := openReporting(t, fmt.Sprintf("redlock://%s,%s,%s?quarantine=off", servers[0].Addr(), servers[1].Addr(), servers[2].Addr()))
	err := c.Do(t.Context(), "cart", func(context.Context, *holdfast.Lease) error {
		for _, s := range servers {
			s.Do("SET", "cart", "hat")
		}
		return nil
	})
	if log := reports(); !errors.Is(err, holdfast.ErrLost) || strings.Count(log, "overwritten") != 1 {
		t.Errorf("the error is %v, and the log %q", err, log)
	}
}
