//go:build soak && unix

package promises

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"runtime"
	"runtime/pprof"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/credentials"
	"github.com/jackc/pgx/v5/pgxpool"
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/redis/go-redis/v9"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.mongodb.org/mongo-driver/v2/mongo"
	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/k8stest"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/store/etcdstore"
	"github.com/holdfast-go/holdfast/store/k8sstore"
	"github.com/holdfast-go/holdfast/store/mongostore"
	"github.com/holdfast-go/holdfast/store/mysqlstore"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore"
	"github.com/holdfast-go/holdfast/store/quorum"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/store/s3store"
	"github.com/holdfast-go/holdfast/store/s3store/s3test"
	"github.com/holdfast-go/holdfast/store/zkstore"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

// Programs that come from other libraries create a client for each call, and close none.
func TestUnclosedClientsLeaveOnlyThePool(t *testing.T) {
	stores.CheckCovered(t, []string{"redis", "redlock", "postgres", "mysql", "zookeeper", "etcd", "kubernetes", "s3", "mongodb"},
		map[string]string{"sqlite": "it has no connections"})
	list := slices.DeleteFunc(stores.Topologies(), func(s stores.Store) bool {
		return s.Has(stores.Embedded|stores.Encrypted) || s.Name == "mongodb-set" // The link reaches one server.
	})
	for _, s := range stores.All() {
		if s.Name == "postgres" {
			list = append(list, s.Variant("postgres-sql", "application_name=sql"))
		}
	}
	onServers(t, list, waiting|ownServers, "", func(s *site) {
		const callers, calls, idle = 3, 100, 2 * time.Minute
		app := newApplication(s)
		var reachable, alarms atomic.Int32
		newClient := func(observer func(context.Context, holdfast.Event)) *holdfast.Client {
			store, err := app.newStore()
			s.NoErr(err)
			reachable.Add(1)
			runtime.AddCleanup((*byte)(reflect.ValueOf(store).UnsafePointer()), func(int) { reachable.Add(-1) }, 0)
			c, err := holdfast.New(store, &holdfast.Options{Timeout: longTimeout.Timeout, Observer: observer})
			s.NoErr(err)
			return c
		}
		// Two clients stay. They renew and wait, before and after the pause.
		var kept [2]*holdfast.Client
		for i := range kept {
			kept[i] = newClient(func(_ context.Context, e holdfast.Event) {
				// Each node of a new cluster pauses at its first lock.
				failed := e.Kind == holdfast.AcquireFailed && lockerr.RecoveryOf(e.Err) == nil
				if failed || e.Kind == holdfast.SubscriptionDown || e.Kind == holdfast.Lost {
					s.Logf("%v: %v", e.Kind, e.Err)
					alarms.Add(1)
				}
			})
			defer kept[i].Close(context.Background())
		}
		var token atomic.Int64
		takeTurns := func() {
			var wg sync.WaitGroup
			for _, c := range kept {
				wg.Go(func() {
					err := c.Mutex("kept", &holdfast.MutexOptions{TTL: 12 * time.Second}).Do(s.within(time.Minute), func(_ context.Context, l *holdfast.Lease) error {
						if before := token.Swap(l.Token()); l.Token() <= before {
							s.Errorf("the token %d follows %d", l.Token(), before)
						}
						time.Sleep(5 * time.Second)
						return nil
					})
					if err != nil {
						s.Error(err)
					}
				})
			}
			wg.Wait()
		}

		label := s.Name()
		pprof.Do(s.Context(), pprof.Labels("application", label), func(ctx context.Context) {
			// The first lock creates tables or a collection, which can outlast a third of a short TTL.
			first, err := kept[0].Mutex("first", &holdfast.MutexOptions{TTL: 3 * time.Minute}).Lock(ctx)
			s.NoErr(err)
			s.NoErr(first.Unlock())
			takeTurns()
			var wg sync.WaitGroup
			for range callers {
				wg.Go(func() {
					for range calls {
						err := newClient(nil).Do(ctx, "invoice", func(context.Context, *holdfast.Lease) error {
							time.Sleep(20 * time.Millisecond)
							return nil
						})
						if err != nil {
							s.Error(err)
							return
						}
					}
				})
			}
			wg.Wait()
		})
		time.Sleep(idle)
		for i := 0; i < 10 && int(reachable.Load()) > len(kept); i++ { // A sync.Pool and the cleanups need several rounds.
			runtime.GC()
			time.Sleep(100 * time.Millisecond)
		}
		connections, left := app.connections(), int(reachable.Load())-len(kept)
		own, all := countGoroutines(s, label)
		s.Logf("%d connections, %d goroutines of which %d are Holdfast's, and %d abandoned clients remain", connections, all, own, left)
		if connections > app.poolSize || own > 0 || all > poolGoroutines || left > 0 {
			s.Errorf("want only the pool of at most %d connections", app.poolSize)
		}
		if takeTurns(); alarms.Load() > 0 {
			s.Errorf("the clients that stayed reported %d failures", alarms.Load())
		}
	})
}

// countGoroutines counts the goroutines that an application has started, directly or not.
func countGoroutines(s *site, application string) (inHoldfast, all int) {
	var profile strings.Builder
	s.NoErr(pprof.Lookup("goroutine").WriteTo(&profile, 1))
	_, records, _ := strings.Cut(profile.String(), "\n")
	for record := range strings.SplitSeq(records, "\n\n") {
		var n int
		if _, err := fmt.Sscan(record, &n); err == nil && strings.Contains(record, fmt.Sprintf(`"application":%q`, application)) {
			if all += n; strings.Contains(record, "holdfast-go/holdfast/") {
				inHoldfast += n
			}
		}
	}
	return inHoldfast, all
}

// An application has its own pool or client for the store's servers.
type application struct {
	newStore    func() (driver.Store, error) // does what the store's New does
	poolSize    int                          // the most connections that it keeps to all servers
	connections func() int                   // those that are open, in the pool or outside it
}

const (
	appPool        = 4
	poolGoroutines = 20 // those that a driver starts at its first request
)

// longTimeout allows for the load of all the stores that start and work at once.
var longTimeout = holdfast.Options{Timeout: testutil.Timeout}

func newApplication(s *site) application {
	if s.Store.Has(stores.Volatile) {
		return redisApplication(s)
	}
	d, link := s.Remote(s)
	u, err := url.Parse(d.URL)
	s.NoErr(err)
	app := application{poolSize: appPool, connections: link.Connections}
	switch s.Store.Name {
	case "postgres":
		pool, err := pgxpool.New(context.Background(), stores.WithParam(d.URL, fmt.Sprint("pool_max_conns=", appPool)))
		s.NoErr(err)
		s.Cleanup(pool.Close)
		app.newStore = func() (driver.Store, error) {
			return postgresstore.NewStore(pool, &postgresstore.Options{Client: longTimeout})
		}
	case "postgres-sql":
		db, err := sql.Open("pgx", d.URL)
		s.NoErr(err)
		s.Cleanup(func() { db.Close() })
		app.newStore = func() (driver.Store, error) {
			return postgresstore.NewStore(db, &postgresstore.Options{Client: longTimeout})
		}
	case "mysql":
		db := mysqltest.Open(s, d.URL)
		app.newStore = func() (driver.Store, error) { return mysqlstore.NewStore(db, &mysqlstore.Options{Client: longTimeout}) }
	case "zookeeper":
		app.poolSize = 0
		app.newStore = func() (driver.Store, error) {
			return zkstore.NewStore([]string{u.Host}, &zkstore.Options{Client: longTimeout})
		}
	case "etcd":
		cli, err := clientv3.New(clientv3.Config{Endpoints: []string{u.Host}})
		s.NoErr(err)
		s.Cleanup(func() { cli.Close() })
		app.poolSize = 1
		app.newStore = func() (driver.Store, error) { return etcdstore.NewStore(cli, &etcdstore.Options{Client: longTimeout}) }
	case "kubernetes":
		server := s.Servers[0].(*k8stest.Server)
		config, err := server.TLSConfig()
		s.NoErr(err)
		config.Certificates = nil
		transport := &http.Transport{TLSClientConfig: config, ForceAttemptHTTP2: true}
		s.Cleanup(transport.CloseIdleConnections)
		client := &http.Client{Transport: bearer{server.AdminToken(), transport}}
		app.newStore = func() (driver.Store, error) {
			return k8sstore.NewStore(client, u.Query().Get("server"), u.Host, &k8sstore.Options{Client: longTimeout})
		}
	case "s3":
		secret, _ := u.User.Password()
		config := aws.Config{
			Region: s3test.Region, BaseEndpoint: new(u.Query().Get("endpoint")),
			Credentials: credentials.NewStaticCredentialsProvider(s3test.User, secret, ""),
		}
		app.poolSize = 0
		app.newStore = func() (driver.Store, error) {
			return s3store.NewStore(config, s3test.Bucket, &s3store.Options{Client: longTimeout})
		}
	case "mongodb":
		client, err := mongo.Connect(options.Client().ApplyURI(d.URL).SetMaxPoolSize(appPool))
		s.NoErr(err)
		s.Cleanup(func() { client.Disconnect(context.Background()) })
		app.poolSize += 2 // the driver's monitors
		app.newStore = func() (driver.Store, error) {
			return mongostore.NewStore(client.Database("app"), &mongostore.Options{Client: longTimeout})
		}
	}
	return app
}

type bearer struct {
	token string
	next  http.RoundTripper
}

func (b bearer) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.Header.Set("Authorization", "Bearer "+b.token)
	return b.next.RoundTrip(r)
}

// redisApplication asks the servers for its connections, because some clients would bypass a link.
func redisApplication(s *site) application {
	u, err := url.Parse(s.URL)
	s.NoErr(err)
	addrs := strings.Split(u.Host, ",")
	groups := [][]string{addrs}
	if s.Store.Has(stores.Quorum) {
		groups = slices.Collect(slices.Chunk(addrs, 1))
	}
	var clients []redis.UniversalClient
	for _, addrs := range groups {
		o := &redis.UniversalOptions{Addrs: addrs, ClientName: "application", PoolSize: appPool}
		if s.Store.Name == "sentinel" {
			o.MasterName = redistest.GroupName
		}
		rdb := redis.NewUniversalClient(o)
		s.Cleanup(func() { rdb.Close() })
		clients = append(clients, rdb)
	}
	return application{
		poolSize: 2 * appPool * len(s.Servers), // go-redis has a second pool for pipelines
		connections: func() (n int) {
			for _, server := range s.Servers {
				n += strings.Count(fmt.Sprint(server.(*redistest.Server).Do("CLIENT", "LIST")), " name=application ")
			}
			return n
		},
		newStore: func() (driver.Store, error) {
			var nodes []driver.Store
			for _, rdb := range clients {
				node, err := redisstore.NewStore(rdb, &redisstore.Options{Client: longTimeout})
				if err != nil || len(clients) == 1 {
					return node, err
				}
				nodes = append(nodes, node)
			}
			return quorum.NewStore(nodes, &quorum.Options{Client: longTimeout})
		},
	}
}
