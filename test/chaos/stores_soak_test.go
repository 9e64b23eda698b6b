//go:build soak && unix

package chaos

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/k8stest"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/test/testutil/pgtest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/s3test"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	_ "github.com/holdfast-go/holdfast/test/testutil/stores/register"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

// A store is a kind of deployment with the faults that apply to it.
type store struct {
	name   string
	start  func(t *testing.T, maxTTL time.Duration) *deployment
	faults []fault
}

var faultedStores = []store{
	{"sqlite", startSQLite, []fault{killHolder, pauseHolder, pauseWaiters, pauseQueue}},
	{"redis", startRedis, networked(restartEmpty.allowing(exceptions{overlaps: true}), pauseWaiters)},
	{"sentinel", startSentinel, []fault{failover, splitBrain}},
	{"redlock", startRedlock, networked(restartEmpty, killMinority, partition)},
	{"postgres", startPostgres, networked(failover, splitBrain)},
	{"mysql", startMySQL, networked(failover, splitBrain)},
	{"zookeeper", startZooKeeper, networked(killLeader, isolateLeader, isolateFollower)},
	{"etcd", startEtcd, networked(killLeader, isolateLeader, isolateFollower)},
	{"kubernetes", startKubernetes, networked()},
	{"s3", startS3, networked()},
	{"mongodb", startMongoDB, networked()},
	{"mongodb-set", startReplicaSet, []fault{killLeader, isolatePrimary}},
}

func TestEveryStoreHasFaults(t *testing.T) { stores.CheckCovered(t, storeNames(), nil) }

func storeNames() (names []string) {
	for _, s := range faultedStores {
		names = append(names, s.name)
	}
	return names
}

// networked returns the faults of every store that has servers, and more.
func networked(more ...fault) []fault {
	return append([]fault{killHolder, pauseHolder, pauseQueue, isolateHolder, restart, freeze}, more...)
}

// defaultIdleLimit is how long a free lock may stay unused while a live client waits.
const defaultIdleLimit = 6 * time.Second

// A deployment is a running store. It sets the fields that its faults use.
type deployment struct {
	url     string
	servers []server // those in url, which each client reaches through its own links

	// These say which hand-offs each run must have. A history does not show SQLite's direct
	// ones, because the waiter confirms them with a request; pauseWaiters does.
	direct, local bool

	mutexOnly bool // the store has no read-write locks and no semaphores

	// kv marks a store on conditional writes. It grants fewer locks a second, and a failed reader,
	// writer or caller for permits keeps its place for its TTL.
	kv bool

	idleLimit time.Duration // replaces defaultIdleLimit
	session   time.Duration // the timeout of the session that holds end with, if any

	blockWrites  func() (unblock func()) // keeps clients out of the store while one is being paused
	tickets      func() int              // those of heldLock that a release can grant; nil if Waiters tells
	startReplica func() replication
	ensemble     *ensemble
}

type server interface {
	Addr() string
	Kill()
	Restart()
	Freeze()
	Thaw()
}

// A replication is a primary with asynchronous replicas that have caught up.
type replication struct {
	primary      server
	stop         func()
	lacksHolder  func() bool // heldLock is held on the primary only
	promote      func() server
	stillPrimary func() bool
}

// An ensemble is a group of servers that elect a leader.
type ensemble struct {
	leader, follower func() server
	isolate          func(server)
	heal, wait       func()
}

func startSQLite(t *testing.T, _ time.Duration) *deployment {
	dir := t.TempDir()
	// A process that is paused in a write blocks all others, which is a documented limit.
	blockWrites := func() func() {
		db, err := sql.Open("sqlite", "file:"+filepath.Join(dir, "locks.db")+"?_txlock=immediate&_pragma=busy_timeout(60000)")
		servertest.Check(t, err)
		tx, err := db.Begin()
		servertest.Check(t, err)
		// A client takes this lock just before SQLite's; see docs/reference/formats.md.
		file, err := os.OpenFile(filepath.Join(dir, "locks.db"), os.O_RDWR, 0)
		servertest.Check(t, err)
		t.Cleanup(func() { file.Close() }) // closing it earlier would drop this process's SQLite locks
		setLock := func(kind int16) error {
			return syscall.FcntlFlock(file.Fd(), syscall.F_SETLKW, &syscall.Flock_t{Type: kind, Start: 1<<30 + 512, Len: 1})
		}
		servertest.Check(t, setLock(syscall.F_WRLCK))
		return func() { servertest.Check(t, errors.Join(tx.Rollback(), db.Close(), setLock(syscall.F_UNLCK))) }
	}
	return &deployment{url: "sqlite:" + dir, local: true, idleLimit: 8 * time.Second, blockWrites: blockWrites}
}

func startRedis(t *testing.T, _ time.Duration) *deployment {
	s := redistest.Start(t, redistest.Spec{AOF: true})
	// Redis counts subscribers as waiters, and a client stays subscribed between two waits.
	tickets := func() int {
		return strings.Count(fmt.Sprint(s.Do("ZRANGE", "{"+heldLock+"}:hf:queue", 0, -1)), " sg")
	}
	return &deployment{url: s.URL(), direct: true, local: true, servers: []server{s}, tickets: tickets}
}

func startSentinel(t *testing.T, _ time.Duration) *deployment {
	g := redistest.StartGroup(t, redistest.Spec{})
	master := g.Master()
	held := func(i int) bool { return g.Servers[i].Do("EXISTS", heldLock) == int64(1) }
	return &deployment{url: g.URL(), direct: true, local: true, startReplica: func() replication {
		g.WaitReady()
		return replication{
			primary:     master,
			stop:        func() { g.DisconnectReplicas(master) },
			lacksHolder: func() bool { return held(0) && !held(1) && !held(2) },
			promote: func() server {
				if servertest.Listening(master.Addr()) == nil {
					g.Partition(master)
				}
				return g.WaitFailover(master)
			},
			stillPrimary: func() bool { return master.Do("ROLE").([]any)[0] == "master" },
		}
	}}
}

func startRedlock(t *testing.T, maxTTL time.Duration) *deployment {
	d := &deployment{mutexOnly: true}
	var addrs []string
	for range 3 {
		s := redistest.Start(t, redistest.Spec{AOF: true})
		d.servers, addrs = append(d.servers, s), append(addrs, s.Addr())
	}
	d.url = fmt.Sprintf("redlock://%s?max_ttl=%v", strings.Join(addrs, ","), maxTTL)
	servertest.Check(t, open(t, d.url).Init(t.Context(), &holdfast.InitOptions{NewQuorum: true}))
	return d
}

func startPostgres(t *testing.T, _ time.Duration) *deployment {
	s := pgtest.Start(t, pgtest.Options{})
	url := s.URL(t)
	return &deployment{url: url, local: true, servers: []server{s}, startReplica: func() replication {
		replica := s.StartReplica(t)
		return sqlReplication(t, url, s, replica, replica.Link)
	}}
}

func startMySQL(t *testing.T, _ time.Duration) *deployment {
	s := mysqltest.Start(t, mysqltest.Options{Binlog: true, Durable: true})
	url := s.URL(t)
	return &deployment{url: url, local: true, servers: []server{s}, startReplica: func() replication {
		replica := s.StartReplica(t)
		return sqlReplication(t, url, s, replica, replica.Link)
	}}
}

type sqlReplica interface {
	server
	Promote(testing.TB)
}

func sqlReplication(t *testing.T, url string, primary server, replica sqlReplica, link *servertest.Link) replication {
	held := func(s server) bool {
		holders, err := open(t, servertest.WithAddr(t, url, s.Addr())).HoldersOf(t.Context(), heldLock)
		servertest.Check(t, err)
		return len(holders) > 0
	}
	return replication{
		primary:     primary,
		stop:        func() { link.DropReplies() },
		lacksHolder: func() bool { return held(primary) && !held(replica) },
		promote: func() server {
			replica.Promote(t)
			return replica
		},
		stillPrimary: func() bool { return open(t, url).Ping(t.Context()) == nil },
	}
}

func startZooKeeper(t *testing.T, _ time.Duration) *deployment {
	e := zktest.StartEnsemble(t, zktest.Options{})
	d := deployEnsemble(fmt.Sprintf("%s?session_timeout=%v", e.URL(t), ttl), e.Servers, e)
	d.session, d.idleLimit = ttl, ttl+3*time.Second // a failed waiter keeps its place for the session
	return d
}

func startEtcd(t *testing.T, _ time.Duration) *deployment {
	e := etcdtest.StartEnsemble(t, etcdtest.Options{})
	return deployEnsemble(e.URL(t), e.Servers, e)
}

func startKubernetes(t *testing.T, _ time.Duration) *deployment {
	s := k8stest.Start(t, k8stest.Options{})
	return &deployment{url: s.URL(t), servers: []server{s}, kv: true}
}

func startS3(t *testing.T, _ time.Duration) *deployment {
	s := s3test.Start(t, s3test.Options{})
	return &deployment{url: s.URL(t), servers: []server{s}, kv: true}
}

func startMongoDB(t *testing.T, _ time.Duration) *deployment {
	s := mongotest.Start(t, mongotest.Options{})
	return &deployment{url: s.URL(t), servers: []server{s}, kv: true}
}

// The clients discover the members of a replica set, so they would bypass any links.
func startReplicaSet(t *testing.T, _ time.Duration) *deployment {
	e := mongotest.StartEnsemble(t, mongotest.Options{})
	d := deployEnsemble[*mongotest.Server](e.URL(t), nil, e)
	d.kv = true
	return d
}

// An ensembleOf is the ensemble of package zktest, etcdtest or mongotest.
type ensembleOf[S server] interface {
	Leader() S
	Follower() S
	Isolate(S)
	Heal()
	Wait()
}

func deployEnsemble[S server](url string, servers []S, e ensembleOf[S]) *deployment {
	d := &deployment{url: url, ensemble: &ensemble{
		leader:   func() server { return e.Leader() },
		follower: func() server { return e.Follower() },
		isolate:  func(s server) { e.Isolate(s.(S)) },
		heal:     e.Heal,
		wait:     e.Wait,
	}}
	for _, s := range servers {
		d.servers = append(d.servers, s)
	}
	return d
}

// open returns a client in the test's own process.
func open(t *testing.T, url string) *holdfast.Client {
	c, err := holdfast.Open(t.Context(), url, &holdfast.Options{NoPing: true})
	servertest.Check(t, err)
	t.Cleanup(func() { c.Close(context.Background()) })
	return c
}
