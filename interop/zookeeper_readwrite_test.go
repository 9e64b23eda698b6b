package interop

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/zkstore"
)

// A zkLocker is one thread of Holdfast or of another library, with one kind of lock.
type zkLocker interface {
	lock() error
	unlock() error
	downgrade() error
}

// A zkSide returns a new locker of the kind "mutex", "read" or "write", or one from
// permitsOf.
type zkSide func(kind string) zkLocker

type holdfastLocker struct {
	p      *zkPair
	client *holdfast.Client
	kind   string
	lease  *holdfast.Lease
}

func (l *holdfastLocker) lock() (err error) {
	var permits, limit int
	if _, err := fmt.Sscanf(l.kind, "%dof%d", &permits, &limit); err == nil {
		l.lease, err = l.client.Semaphore(l.p.name, limit, nil).Acquire(l.p.Context(), permits)
		return err
	}
	lock := l.client.Mutex(l.p.name, &holdfast.MutexOptions{Fair: true}).Lock
	switch rw := l.client.RWMutex(l.p.name, nil); l.kind {
	case "read":
		lock = rw.RLock
	case "write":
		lock = rw.Lock
	}
	l.lease, err = lock(l.p.Context())
	return err
}

func (l *holdfastLocker) unlock() error    { return l.lease.Unlock() }
func (l *holdfastLocker) downgrade() error { return l.lease.Downgrade(l.p.Context()) }

type driverLocker struct {
	d                  *Driver
	name, kind, thread string
}

func (l *driverLocker) call(op, kind string) Reply {
	return l.d.Call(Request{Op: op, Thread: l.thread, Kind: kind, Name: l.name, Wait: -1})
}

func (l *driverLocker) lock() error   { return l.call("lock", l.kind).Err() }
func (l *driverLocker) unlock() error { return l.call("unlock", l.kind).Err() }

func (l *driverLocker) downgrade() error {
	l.kind = "read"
	return errors.Join(l.lock(), l.call("unlock", "write").Err())
}

// A zkPair is another library's driver and a Holdfast client on one ZooKeeper path.
type zkPair struct {
	queuePair
	client  *holdfast.Client
	threads atomic.Int64
}

func newZKPair(t *testing.T, name string, b build, args ...string) *zkPair {
	p := &zkPair{queuePair: queuePair{pair{T: t, name: "invoice:42"}, onZooKeeper(t)}}
	p.peer = &Peer{Name: name, Build: b, Args: append([]string{p.prefix, strconv.Itoa(endless)}, args...)}
	p.d = p.peer.Start(t, p.addr)
	p.client = p.newClient()
	return p
}

func (p *zkPair) newClient() *holdfast.Client {
	c, err := zkstore.Open(p.Context(), p.url(), &holdfast.Options{Timeout: testutil.Timeout})
	servertest.Check(p, err)
	p.Cleanup(func() { c.Close(p.Context()) })
	return c
}

func newCuratorPair(t *testing.T) *zkPair {
	t.Parallel()
	return newZKPair(t, "Curator", javaDriver("curator", "curator"))
}

func (p *zkPair) ourLocker(kind string) zkLocker {
	return &holdfastLocker{p: p, client: p.client, kind: kind}
}

func (p *zkPair) theirLocker(kind string) zkLocker {
	return &driverLocker{p.d, p.name, kind, fmt.Sprint(p.threads.Add(1))}
}

// eachCuratorSide runs f with Curator as the first side, and with Holdfast.
func eachCuratorSide(t *testing.T, f func(p *zkPair, first, other zkSide)) {
	t.Parallel()
	t.Run("Curator", func(t *testing.T) { p := newCuratorPair(t); f(p, p.theirLocker, p.ourLocker) })
	t.Run("Holdfast", func(t *testing.T) { p := newCuratorPair(t); f(p, p.ourLocker, p.theirLocker) })
}

// A zkCall is a locker's call to lock.
type zkCall struct {
	zkLocker
	done chan error
}

func startLocking(l zkLocker) zkCall {
	c := zkCall{l, make(chan error, 1)}
	go func() { c.done <- l.lock() }()
	return c
}

// join starts to lock l, and returns when it is in the queue.
func (p *zkPair) join(l zkLocker) zkCall {
	p.Helper()
	n, c := p.length(p.name), startLocking(l)
	p.awaitLength(n + 1)
	return c
}

func (p *zkPair) granted(calls ...zkCall) {
	p.Helper()
	for _, c := range calls {
		servertest.Check(p, testutil.Receive(p, "the grant", c.done))
	}
}

func (p *zkPair) take(l zkLocker) zkCall {
	p.Helper()
	c := p.join(l)
	p.granted(c)
	return c
}

func (p *zkPair) waiting(calls ...zkCall) {
	p.Helper()
	time.Sleep(reaction)
	for i, c := range calls {
		if len(c.done) > 0 {
			p.Fatalf("waiter %d returned while the lock was held: %v", i, <-c.done)
		}
	}
}

func (p *zkPair) release(calls ...zkCall) {
	p.Helper()
	for _, c := range calls {
		servertest.Check(p, c.unlock())
	}
}

// This is the table of docs/stores/zookeeper.md. Each side also wakes the other.
func TestZooKeeperKinds(t *testing.T) {
	curator, kazoo := javaDriver("curator", "curator"), pythonDriver("kazoo_lock.py")
	for _, peer := range []struct {
		name     string
		build    build
		kind     string
		args     []string
		waitsFor []string // Holdfast's kinds
	}{
		{"InterProcessMutex", curator, "mutex", nil, []string{"mutex"}},
		{"Curator writeLock", curator, "write", nil, []string{"write", "read"}},
		{"Curator readLock", curator, "read", nil, []string{"write"}},
		{"kazoo Lock", kazoo, "mutex", nil, []string{"mutex", "write"}},
		{"kazoo WriteLock", kazoo, "write", []string{"WriteLock"}, []string{"mutex", "write", "read"}},
		{"kazoo ReadLock", kazoo, "read", []string{"ReadLock"}, []string{"mutex", "write"}},
		{"zk.Lock", goDriver("zklock"), "mutex", nil, []string{"mutex", "write", "read"}},
	} {
		t.Run(peer.name, func(t *testing.T) {
			t.Parallel()
			p := newZKPair(t, peer.name, peer.build, peer.args...)
			meet := func(first, second zkLocker, waits bool) {
				holder := p.take(first)
				next := p.join(second)
				if waits {
					p.waiting(next)
					p.release(holder)
					p.granted(next)
				} else {
					p.granted(next)
					p.release(holder)
				}
				p.release(next)
			}
			for _, kind := range []string{"mutex", "write", "read"} {
				t.Log("Holdfast's kind is", kind)
				meet(p.theirLocker(peer.kind), p.ourLocker(kind), kind != "read" || peer.kind != "read")
				meet(p.ourLocker(kind), p.theirLocker(peer.kind), slices.Contains(peer.waitsFor, kind))
			}
		})
	}
}

// A waiting writer holds back the readers of both sides, which then proceed together.
func TestCuratorWaitingWriter(t *testing.T) {
	eachCuratorSide(t, func(p *zkPair, first, other zkSide) {
		early, late := p.take(first("read")), p.take(other("read"))
		writer := p.join(first("write"))
		a, b, c := p.join(other("read")), p.join(first("read")), p.join(other("read"))
		last := p.join(other("write"))
		p.release(late) // the writer watches this reader
		p.waiting(writer, a, b, c, last)
		p.release(early)
		p.granted(writer)
		p.waiting(a, b, c, last)
		p.release(writer)
		p.granted(a, b, c)
		p.release(b, c)
		p.waiting(last)
		p.release(a)
		p.granted(last)
	})
}

// A downgrade admits the readers before the next writer.
func TestCuratorDowngradeAdmitsReaders(t *testing.T) {
	eachCuratorSide(t, func(p *zkPair, first, other zkSide) {
		holder := p.take(first("write"))
		a, b := p.join(other("read")), p.join(first("read"))
		writer, late := p.join(other("write")), p.join(other("read"))
		p.waiting(a, b)
		servertest.Check(p, holder.downgrade())
		p.granted(a, b)
		p.release(a, b)
		p.waiting(writer, late)
		p.release(holder)
		p.granted(writer)
		p.release(writer)
		p.granted(late)
	})
}

// A writer that watches the node that a downgrade deletes keeps waiting.
func TestCuratorDowngradeKeepsItsPlace(t *testing.T) {
	eachCuratorSide(t, func(p *zkPair, first, _ zkSide) {
		// A writer takes no ticket while its own client holds the lock.
		ours := &holdfastLocker{p: p, client: p.newClient(), kind: "write"}
		for _, next := range []zkLocker{p.theirLocker("write"), ours, p.ourLocker("mutex")} {
			holder := p.take(first("write"))
			writer := p.join(next)
			p.waiting(writer)
			servertest.Check(p, holder.downgrade())
			p.waiting(writer)
			p.release(holder)
			p.granted(writer)
			p.release(writer)
		}
	})
}

// kazoo's WriteLock and zk.Lock watch the second node of a ticket.
func TestZooKeeperDowngradeExcludesOtherWriters(t *testing.T) {
	for _, p := range []*zkPair{
		newZKPair(t, "kazoo", pythonDriver("kazoo_lock.py"), "WriteLock"),
		newZKPair(t, "zk.Lock", goDriver("zklock")),
	} {
		holder := p.take(p.ourLocker("write"))
		writer := p.join(p.theirLocker("write"))
		p.waiting(writer)
		servertest.Check(p, holder.downgrade())
		p.waiting(writer)
		p.release(holder)
		p.granted(writer)
	}
}

// Threads of both sides read, write and downgrade at random.
func TestCuratorReadersAndWriters(t *testing.T) {
	const writing = 1 << 20 // readers count 1 each
	p := newCuratorPair(t)
	var inside atomic.Int64
	use := func(l zkLocker, weight int64, downgrade bool) (err error) {
		if err := l.lock(); err != nil {
			return err
		}
		if n := inside.Add(weight); n != weight && n >= writing {
			t.Errorf("%d writers and %d readers hold the lock", n/writing, n%writing)
		}
		if downgrade {
			inside.Add(1 - weight)
			weight, err = 1, l.downgrade()
		}
		time.Sleep(rand.N(2 * time.Millisecond))
		inside.Add(-weight)
		return errors.Join(err, l.unlock())
	}
	var wg sync.WaitGroup
	rounds := testutil.Rounds(t, 100, 100)
	for _, side := range slices.Repeat([]zkSide{p.theirLocker, p.ourLocker}, 4) {
		wg.Go(func() {
			for range rounds {
				kind, weight := "read", int64(1)
				if rand.N(2) == 0 {
					kind, weight = "write", writing
				}
				if err := use(side(kind), weight, kind == "write" && rand.N(2) == 0); err != nil {
					t.Error(err)
				}
			}
		})
	}
	wg.Wait()
	p.awaitLength(0)
}

// Holdfast lists Curator's readers and waiters, and can revoke one reader.
func TestCuratorReadWriteLockIsInspected(t *testing.T) {
	p := newCuratorPair(t)
	theirs, ours := p.take(p.theirLocker("read")), p.take(p.ourLocker("read"))
	writer, reader := p.join(p.theirLocker("write")), p.join(p.ourLocker("read"))
	holders, err := p.client.HoldersOf(t.Context(), p.name)
	servertest.Check(t, err)
	waiters, err := p.client.Waiters(t.Context(), p.name)
	servertest.Check(t, err)
	var got []string
	for _, h := range holders {
		got = append(got, fmt.Sprintf("holds %s foreign=%v", h.Kind, h.Foreign))
	}
	for _, w := range waiters {
		got = append(got, fmt.Sprintf("wants %s foreign=%v", w.Kind, w.Foreign))
	}
	want := []string{"holds read foreign=true", "holds read foreign=false", "wants write foreign=true", "wants read foreign=false"}
	if !slices.Equal(got, want) {
		t.Fatalf("got %q, want %q", got, want)
	}
	servertest.Check(t, p.client.Revoke(t.Context(), holders[0], nil))
	testutil.Eventually(t, "Curator is notified", func() bool {
		return string(theirs.zkLocker.(*driverLocker).call("revoked", "read").Value) == "true"
	})
	servertest.Check(t, p.client.Revoke(t.Context(), holders[0], &holdfast.RevokeOptions{Now: true}))
	p.waiting(writer, reader)
	p.release(ours)
	p.granted(writer)
}
