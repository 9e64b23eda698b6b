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
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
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

// writeUnderLock runs commands on the key of a new name under its lock, and returns the result of the call.
func (e *testEnv) writeUnderLock(c *holdfast.Client, way string, commands ...string) (name string, err error) {
	name = fmt.Sprintf("cart:%x", time.Now().UnixNano())
	return name, waysToLock[way](e.Context(), c, name, func(context.Context, *holdfast.Lease) error {
		for _, command := range commands {
			e.Do(commandArgs(command, e.key(name))...)
		}
		return nil
	})
}

func manyFields(n int) string {
	command := "HSET KEY"
	for i := range n {
		command += fmt.Sprintf(" item%d secret", i)
	}
	return command
}

// checkDataKept checks the error of a release that has found data, and that the key of the lock
// now has what the commands would have written without it.
func (e *testEnv) checkDataKept(err error, name string, commands ...string) {
	e.Helper()
	if !errors.Is(err, holdfast.ErrLost) || !strings.Contains(err.Error(), "added data") || strings.Contains(err.Error(), "secret") {
		e.Errorf("%.40q: the error is %v, want ErrLost with its cause", commands, err)
	}
	for _, command := range commands {
		e.Do(commandArgs(command, e.key(name+":plain"))...)
	}
	digests := e.Do("DEBUG", "DIGEST-VALUE", e.key(name), e.key(name+":plain")).([]any)
	if left := e.pttl(e.key(name)); digests[0] != digests[1] || left != -1 {
		e.Errorf("%.40q: the data has changed, or expires in %d ms", commands, left)
	}
}

func TestDataAddedToALocksKeyStays(t *testing.T) {
	onSharedServer(t, func(e *testEnv) {
		cases := [][]string{
			{"permit", "ZADD KEY 29999 secret"},
			{"permit", "ZADD KEY -50 secret"},
			{"permit", "ZADD KEY 0 secret 1 b 2 c 1800000000000 d"},
		}
		for _, way := range []string{"mutex", "minimum hold", "long TTL", "reader", "writer"} {
			if e.layout == redisstore.HashLayout {
				cases = append(cases, []string{way, "HSET KEY hat secret"}, []string{way, manyFields(200)}, []string{way, "HSET KEY mode secret"})
			} else if way != "reader" && way != "writer" {
				cases = append(cases, []string{way, "APPEND KEY secret"})
			}
		}
		client := e.open()
		for _, c := range cases {
			name, err := e.writeUnderLock(client, c[0], c[1])
			e.checkDataKept(err, name, c[1])
			if e.layout == redisstore.HashLayout {
				if err := waysToLock[c[0]](e.Context(), client, name, noop); !errors.Is(err, holdfast.ErrKind) {
					e.Errorf("%.40q: the next call returned %v, want ErrKind", c, err)
				}
			}
		}
	})
}

func TestDataUnderSeveralHoldersStaysAfterTheLast(t *testing.T) {
	withRWLocks(t, func(e *testEnv) {
		c := e.open()
		for command, acquire := range map[string]func() (*holdfast.Lease, error){
			"HSET KEY hat secret":   func() (*holdfast.Lease, error) { return c.RWMutex("HSET", nil).RLock(e.Context()) },
			"ZADD KEY 30001 secret": func() (*holdfast.Lease, error) { return c.Semaphore("ZADD", 9, nil).Acquire(e.Context(), 1) },
		} {
			var leases []*holdfast.Lease
			for range 5 {
				l, err := acquire()
				servertest.Check(e, err)
				leases = append(leases, l)
			}
			name := leases[0].Name()
			e.Do(commandArgs(command, e.key(name))...)
			for _, l := range leases[1:] {
				_ = l.Unlock() // A holder need not see data that is among many holds.
			}
			e.noError(nil, leases[0].Extend(e.Context(), time.Minute))
			e.checkDataKept(leases[0].Unlock(), name, command)
		}
	})
}

func TestDataIsNotHandedToAWaiter(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	l, other := e.lock(e.open("peers=none"), "cart", nil), e.open("peers=none")
	waiter := async(func() error { return other.Do(t.Context(), "cart", noop) })
	e.waitSubscribed(e.nativeChannel("cart"))
	e.Do("HSET", e.key("cart"), "hat", "secret")
	e.checkDataKept(l.Unlock(), "cart", "HSET KEY hat secret")
	if err := testutil.Receive(t, "the waiter", waiter); !errors.Is(err, holdfast.ErrKind) {
		t.Errorf("the waiter got %v, want ErrKind", err)
	}
}

func TestDataOutlastsTheLockWithoutPersist(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Start(t, redistest.Spec{}), redisstore.HashLayout)
	e.Do("ACL", "SETUSER", "default", "-persist")
	name, err := e.writeUnderLock(e.open(), "mutex", "HSET KEY hat 2")
	if left := time.Duration(e.pttl(e.key(name))) * time.Millisecond; !errors.Is(err, holdfast.ErrLost) || left < 50*365*24*time.Hour {
		t.Errorf("the error is %v, and the data expires in %v", err, left)
	}
}

func TestOverwrittenKeyIsNamedAsTheCauseOfTheLoss(t *testing.T) {
	onServerAndCluster(t, func(e *testEnv) {
		for _, way := range []string{"mutex", "permit"} {
			_, err := e.writeUnderLock(e.open(), way, "SET KEY secret")
			if !errors.Is(err, holdfast.ErrLost) || errors.Is(err, holdfast.ErrKind) || !strings.Contains(err.Error(), "overwritten") {
				e.Errorf("%s: the error is %v, want only ErrLost with its cause", way, err)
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
		client := e.open()
		for _, c := range cases {
			name, err := e.writeUnderLock(client, c[0], c[1:]...)
			lostTTL := e.layout == redisstore.HashLayout && e.pttl(e.key(name)) == -1
			if lostTTL || strings.Contains(fmt.Sprint(err), "application") {
				e.Errorf("%.80q: the error is %v, and the PTTL %d", c, err, e.pttl(e.key(name)))
			}
		}
	})
}

func TestDataStaysInABatchOfReleases(t *testing.T) {
	t.Parallel()
	e := newEnv(t, redistest.Shared(t), redisstore.HashLayout)
	c := e.open()
	var leases []*holdfast.Lease
	for i := range 50 {
		leases = append(leases, e.lock(c, fmt.Sprint("cart:", i), nil))
		e.Do("HSET", e.key(leases[i].Name()), "hat", 2)
	}
	errs := make([]error, len(leases))
	var wg sync.WaitGroup
	for i, l := range leases {
		wg.Go(func() { errs[i] = l.Unlock() })
	}
	wg.Wait()
	for i, l := range leases {
		e.checkDataKept(errs[i], l.Name(), "HSET KEY hat 2")
	}
}

func TestDataAmongPermitsStaysInABatchOfReleases(t *testing.T) {
	t.Parallel()
	s := redistest.Start(t, redistest.Spec{})
	m := newMergeEnv(t, s.URL())
	for _, order := range [][]int{{0, 1, 2, 3, 4}, {4, 3, 2, 1, 0}, {2, 4, 0, 3, 1}} {
		name, releases := fmt.Sprint(order), make([]func(), len(order))
		for i, turn := range order {
			r := m.request(name)
			r.Kind, r.Permits, r.Capacity, r.TTL = driver.Permit, 1, 9, time.Duration(i+1)*time.Hour
			m.try(r, nil)()
			releases[turn] = func() { _, _ = m.store.Release(m.ctx, driver.Hold{Name: name, Kind: r.Kind, Owner: r.Owner}) }
		}
		s.Do("ZADD", name, (3*time.Hour + time.Minute).Milliseconds(), "data") // between two holds
		m.together(releases...)
		if got, left := fmt.Sprint(s.Do("ZRANGE", name, 0, -1)), s.Do("PTTL", name); got != "[data]" || left != int64(-1) {
			t.Errorf("released in the order %s, the key has %s and expires in %d ms", name, got, left)
		}
	}
}

func TestDataAtARedlocksKeyStays(t *testing.T) {
	t.Parallel()
	servers := redistest.StartSeveral(t, redistest.Spec{}, 3)
	c := openURL(t, fmt.Sprintf("redlock://%s,%s,%s?quarantine=off&layout=hash", servers[0].Addr(), servers[1].Addr(), servers[2].Addr()))
	err := c.Do(t.Context(), "cart", func(context.Context, *holdfast.Lease) error {
		for _, s := range servers {
			testutil.Eventually(t, "the server has the lock", func() bool { return s.Do("EXISTS", "cart") == int64(1) })
			s.Do("HSET", "cart", "hat", "2")
		}
		return nil
	})
	servertest.Check(t, c.Close(t.Context())) // It waits for the slowest server.
	for _, s := range servers {
		(&testEnv{T: t, Server: s}).checkDataKept(err, "cart", "HSET KEY hat 2")
	}
}
