package interop

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
)

// queuePeers lists the clients of ZooKeeper and etcd, whose waiters queue on the server.
var queuePeers = []struct {
	name  string
	build build
	store func(*testing.T) queueStore
}{
	{"Curator", javaDriver("curator", "curator"), onZooKeeper},
	{"kazoo", pythonDriver("kazoo_lock.py"), onZooKeeper},
	{"zk.Lock", goDriver("zklock"), onZooKeeper},
	{"concurrency.Mutex", goDriver("etcdmutex"), onEtcd},
	{"etcdctl", etcdctlDriver, onEtcd},
}

func etcdctlDriver(tb testing.TB) ([]string, string) {
	testutil.NeedCommand(tb, "etcdctl")
	argv, _ := goDriver("etcdctl")(tb)
	return argv, servertest.Dir(tb)
}

// A queueStore is an empty set of locks.
type queueStore struct {
	scheme, addr string
	path         string // of Holdfast's URL, without the first slash
	prefix       string // what other clients put before a lock's name
	// length returns the number of holders and waiters, as a plain client sees them.
	length func(name string) int
}

func (s queueStore) url() string { return s.scheme + "://" + s.addr + "/" + s.path }

func onZooKeeper(t *testing.T) queueStore { return zooKeeperStore(t, zktest.Shared(t)) }

func zooKeeperStore(t *testing.T, server *zktest.Server) queueStore {
	path := servertest.Name() + "/locks"
	conn, prefix := server.Client(t), "/"+path+"/"
	return queueStore{"zookeeper", server.Addr(), path, prefix, func(name string) int {
		children, _, err := conn.Children(prefix + name)
		if !errors.Is(err, zk.ErrNoNode) {
			servertest.Check(t, err)
		}
		// Holdfast creates a second child for kazoo.
		return len(slices.DeleteFunc(children, func(child string) bool {
			return strings.Contains(child, "-__lock__") || strings.Contains(child, "-__rlock__")
		}))
	}}
}

func onEtcd(t *testing.T) queueStore {
	server, path := etcdtest.Shared(t), servertest.Name()+"/locks"
	client, prefix := server.Client(t), "/"+path+"/"
	return queueStore{"etcd", server.Addr(), path, prefix, func(name string) int {
		reply, err := client.Get(t.Context(), prefix+name+"/", clientv3.WithPrefix(), clientv3.WithCountOnly())
		servertest.Check(t, err)
		return int(reply.Count)
	}}
}

// A queuePair is a pair on ZooKeeper or etcd. It has no Redis server and no shared driver.
type queuePair struct {
	pair
	queueStore
}

func eachQueuePeer(t *testing.T, f func(queuePair)) {
	for _, peer := range queuePeers {
		t.Run(peer.name, func(t *testing.T) {
			t.Parallel()
			f(queuePair{pair{T: t, peer: &Peer{Name: peer.name, Build: peer.build}, name: "invoice:42"}, peer.store(t)})
		})
	}
}

// A side starts a driver with a session timeout in milliseconds.
type side func(timeout int) *Driver

// eachQueueSide runs f with the peer as the holder, and with Holdfast.
func eachQueueSide(t *testing.T, f func(p queuePair, holder, other side)) {
	t.Run("peer", func(t *testing.T) { eachQueuePeer(t, func(p queuePair) { f(p, p.theirs, p.ours) }) })
	t.Run("Holdfast", func(t *testing.T) { eachQueuePeer(t, func(p queuePair) { f(p, p.ours, p.theirs) }) })
}

func (p queuePair) theirs(timeout int) *Driver {
	peer := &Peer{Name: p.peer.Name, Build: p.peer.Build, Args: []string{p.prefix, strconv.Itoa(timeout)}}
	return peer.Start(p, p.addr)
}

func (p queuePair) ours(timeout int) *Driver {
	path := p.path
	if p.scheme == "zookeeper" {
		path += fmt.Sprintf("?session_timeout=%dms", timeout)
	}
	return holdfastPeer(p.scheme, path).Start(p, p.addr)
}

// hold acquires the free lock. Unlike mustAcquire, it does not need trylock.
func (p queuePair) hold(d *Driver, ttl int64) {
	p.Helper()
	p.awaitAcquired(d, d.Send(Request{Op: "lock", Name: p.name, TTL: ttl, Wait: endless}))
}

// enqueue makes a thread of d wait for the lock, and returns when it is in the queue.
func (p queuePair) enqueue(d *Driver, thread string) <-chan Reply {
	p.Helper()
	n := p.length(p.name)
	c := d.Send(Request{Op: "lock", Thread: thread, Name: p.name, TTL: endless, Wait: endless})
	testutil.Eventually(p, d.Peer.Name+" is in the queue", func() bool {
		p.mustKeepWaiting(0, c)
		return p.length(p.name) > n
	})
	return c
}

func (p queuePair) awaitLength(n int) {
	p.Helper()
	testutil.Eventually(p, fmt.Sprint("the queue has length ", n), func() bool { return p.length(p.name) == n })
}

// mustKeepWaiting checks that none of the waiters has replied after d.
func (p queuePair) mustKeepWaiting(d time.Duration, waiters ...<-chan Reply) {
	p.Helper()
	time.Sleep(d)
	for _, c := range waiters {
		if len(c) > 0 {
			r := <-c
			p.Fatalf("a waiter returned while the lock was held: %s %s", r.Value, r.Error)
		}
	}
}

// command runs the holdfast command, checks its exit code, and returns its output.
func (p queuePair) command(want int, args ...string) string {
	p.Helper()
	program, err := buildCommand()
	servertest.Check(p, err)
	cmd := exec.Command(program, args...)
	cmd.Env = append(os.Environ(), "HOLDFAST_STORE="+p.url())
	out, err := cmd.CombinedOutput()
	p.Logf("holdfast %s\n%s", strings.Join(args, " "), out)
	if cmd.ProcessState.ExitCode() != want {
		p.Fatalf("holdfast %s: %v, want exit status %d", args[0], err, want)
	}
	return string(out)
}
