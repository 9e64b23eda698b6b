//go:build soak && unix

package promises

import (
	"net/http"
	"slices"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/testutil/etcdtest"
	"github.com/holdfast-go/holdfast/test/testutil/k8stest"
	"github.com/holdfast-go/holdfast/test/testutil/mongotest"
	"github.com/holdfast-go/holdfast/test/testutil/mysqltest"
	"github.com/holdfast-go/holdfast/test/testutil/pgtest"
	"github.com/holdfast-go/holdfast/test/testutil/redistest"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
	"github.com/holdfast-go/holdfast/test/testutil/stores"
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

// A recoveryRow is a deployment of a store, with the faults that it can have.
type recoveryRow struct {
	name   string
	like   stores.Store
	load   int64 // the percentage of a processor to set aside for a trial
	faults faults
}

// faults has a function for each fault, which starts the servers.
type faults map[string]func(*testing.T) trial

func recoveryRows() []recoveryRow {
	named, plain, secure := stores.Named, redistest.Spec{}, redistest.Spec{TLS: true}
	return []recoveryRow{
		{"sqlite", named("sqlite"), 25, sqliteFaults()},
		{"redis", named("redis"), 28, redisFaults(plain, oneRedis)},
		{"redis-tls", named("redis"), 28, redisFaults(secure, oneRedis)},
		{"sentinel", named("redis"), 33, sentinelFaults(plain)},
		{"sentinel-tls", named("redis"), 50, sentinelFaults(secure)},
		{"cluster", named("redis"), 33, clusterFaults(plain)},
		{"cluster-tls", named("redis"), 50, clusterFaults(secure)},
		{"redlock", named("redlock"), 28, redlockFaults()},
		{"postgres", named("postgres"), 60, postgresFaults(pgtest.Options{})},
		{"postgres-tls", named("postgres"), 60, postgresFaults(pgtest.Options{TLS: true})},
		{"mysql", named("mysql"), 60, mysqlFaults()},
		{"zookeeper", named("zookeeper"), 50, zookeeperFaults()},
		{"etcd", named("etcd"), 60, etcdFaults()},
		{"kubernetes", named("kubernetes"), 80, kubernetesFaults()},
		{"s3", named("s3"), 80, serverFaults("s3", named("s3").Start)},
		{"mongodb", named("mongodb"), 80, mongoFaults()},
	}
}

func newTrial(t *testing.T, url string, fault func()) trial {
	return trial{fault: fault, open: func(o *holdfast.Options) (*holdfast.Client, error) { return holdfast.Open(t.Context(), url, o) }}
}

func (t trial) losing() trial {
	t.loses = true
	return t
}

func sqliteFaults() faults {
	with := func(t *testing.T, fault func(stores.Deployment)) trial {
		d := stores.Named("sqlite").Start(t)
		return newTrial(t, d.URL, func() { fault(d) })
	}
	block := func(length time.Duration) func(*testing.T) trial {
		return func(t *testing.T) trial { return with(t, func(d stores.Deployment) { blockSQLite(t, d, length) }) }
	}
	return faults{stall: block(shortOutage), longStall: block(longOutage), emptyRestart: func(t *testing.T) trial {
		return with(t, func(d stores.Deployment) { removeDirectory(t, d) }).losing()
	}}
}

// serverFaults returns the faults that need no replica.
func serverFaults(store string, start func(testing.TB) stores.Deployment) faults {
	r := rows()[slices.IndexFunc(rows(), func(r row) bool { return r.Name == store })]
	direct := func(fault func([]stores.Server, time.Duration), length time.Duration) func(*testing.T) trial {
		return func(t *testing.T) trial {
			d := start(t)
			return newTrial(t, d.URL, func() { fault(d.Servers, length) })
		}
	}
	f := faults{stall: direct(freeze, shortOutage), longStall: direct(freeze, longOutage), restart: direct(crash, longOutage)}
	f[cut] = func(t *testing.T) trial {
		url, links := start(t).Link(t)
		return newTrial(t, url, repeated(links[0].Reset))
	}
	f[emptyRestart] = func(t *testing.T) trial {
		d := start(t)
		url, links := d.Link(t)
		return newTrial(t, url, func() {
			links[0].Refuse()
			defer links[0].Accept()
			if s, ok := d.Servers[0].(interface{ Wipe() }); ok {
				s.Wipe()
			} else {
				defer r.erase(t, d) // The accounts must survive.
			}
			crash(d.Servers, time.Second)
		}).losing()
	}
	if r.refuse != nil {
		f[refusal] = func(t *testing.T) trial {
			url, set := r.refuse(t, start(t))
			return newTrial(t, url, func() { set(true); time.Sleep(shortOutage); set(false) })
		}
	}
	return f
}

// repeated gives a brief fault several chances to meet a request.
func repeated(fault func()) func() {
	return func() {
		for range 5 {
			time.Sleep(100 * time.Millisecond)
			fault()
		}
	}
}

// crash kills the servers, and restarts them after the given time.
func crash(servers []stores.Server, length time.Duration) {
	for _, s := range servers {
		s.Kill()
	}
	time.Sleep(length)
	for _, s := range servers {
		s.(interface{ Restart() }).Restart()
	}
}

type sqlReplica interface {
	Addr() string
	CatchUp(testing.TB)
	Promote(testing.TB)
}

// A sqlPair is a primary with a replica.
type sqlPair struct {
	url         string
	primary     stores.Server
	replica     sqlReplica
	replication *servertest.Link
	stopWrites  func(address *servertest.Link)
}

// withFailovers adds failovers that move the primary's address to the replica.
func (f faults) withFailovers(start func(*testing.T) sqlPair) faults {
	after := func(t *testing.T, stop func(sqlPair, *servertest.Link)) trial {
		p := start(t)
		address := servertest.NewLink(t, p.primary.Addr())
		return newTrial(t, address.URL(p.url), func() {
			stop(p, address)
			p.replica.Promote(t)
			address.Redirect(p.replica.Addr())
			address.Accept()
		})
	}
	f[planned] = func(t *testing.T) trial {
		return after(t, func(p sqlPair, address *servertest.Link) {
			p.stopWrites(address)
			time.Sleep(time.Second)
			p.replica.CatchUp(t)
		})
	}
	f[unplanned] = func(t *testing.T) trial {
		return after(t, func(p sqlPair, _ *servertest.Link) {
			p.replication.DropReplies()
			time.Sleep(time.Second)
			p.primary.Kill()
			time.Sleep(shortOutage)
		}).losing()
	}
	return f
}

func postgresFaults(o pgtest.Options) faults {
	return serverFaults("postgres", func(tb testing.TB) stores.Deployment {
		s := pgtest.Start(tb, o)
		return stores.Deployment{URL: s.URL(tb), Servers: []stores.Server{s}}
	}).withFailovers(func(t *testing.T) sqlPair {
		s := pgtest.Start(t, o)
		url, r := s.URL(t), s.StartReplica(t)
		return sqlPair{url, s, r, r.Link, func(address *servertest.Link) { address.Refuse(); address.Reset() }}
	})
}

// In a planned failover, the old primary becomes read-only and keeps its connections.
func mysqlFaults() faults {
	return serverFaults("mysql", stores.Named("mysql").Start).withFailovers(func(t *testing.T) sqlPair {
		s := mysqltest.Start(t, mysqltest.Options{Binlog: true})
		url, r := s.URL(t), s.StartReplica(t)
		return sqlPair{url, s, r, r.Link, func(*servertest.Link) { s.Exec(t, "SET GLOBAL read_only = ON") }}
	})
}

type ensembleOf[S stores.Server] interface {
	URL(testing.TB) string
	Leader() S
	Wait()
}

func replaceLeader[S stores.Server](t *testing.T, e ensembleOf[S], depose func(S)) trial {
	return newTrial(t, e.URL(t), func() {
		depose(e.Leader())
		e.Leader()
		e.Wait()
	})
}

// ZooKeeper's leader has no command to step down.
func zookeeperFaults() faults {
	f := serverFaults("zookeeper", stores.Named("zookeeper").Start)
	f[unplanned] = func(t *testing.T) trial {
		return replaceLeader(t, zktest.StartEnsemble(t, zktest.Options{}), (*zktest.Server).Kill)
	}
	return f
}

func etcdFaults() faults {
	f, o := serverFaults("etcd", stores.Named("etcd").Start), etcdtest.Options{Tick: 100 * time.Millisecond}
	f[planned] = func(t *testing.T) trial {
		e := etcdtest.StartEnsemble(t, o)
		return replaceLeader(t, e, func(leader *etcdtest.Server) {
			c := leader.Client(t)
			next, err := c.Status(t.Context(), e.Follower().Addr())
			servertest.Check(t, err)
			servertest.Check(t, errorOf(c.MoveLeader(t.Context(), next.Header.MemberId)))
		})
	}
	f[unplanned] = func(t *testing.T) trial {
		return replaceLeader(t, etcdtest.StartEnsemble(t, o), (*etcdtest.Server).Kill)
	}
	return f
}

func kubernetesFaults() faults {
	start := stores.Named("kubernetes").Start
	f := serverFaults("kubernetes", start)
	f[emptyRestart] = func(t *testing.T) trial {
		d := start(t)
		s := d.Servers[0].(*k8stest.Server)
		return newTrial(t, d.URL, func() {
			s.Kill()
			s.Etcd.Wipe()
			s.Etcd.Restart()
			s.Restart()
			s.Do(t, http.MethodPost, "/api/v1/namespaces", "metadata: {name: "+parse(t, d).Host+"}")
		}).losing()
	}
	return f
}

func mongoFaults() faults {
	f := serverFaults("mongodb", stores.Named("mongodb").Start)
	for name, depose := range map[string]func(*mongotest.Server){
		planned:   func(s *mongotest.Server) { s.Admin("replSetStepDown", 60, nil) },
		unplanned: (*mongotest.Server).Kill,
	} {
		f[name] = func(t *testing.T) trial {
			return replaceLeader(t, mongotest.StartEnsemble(t, mongotest.Options{}), depose)
		}
	}
	return f
}
