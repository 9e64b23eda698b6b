//go:build soak && unix

package promises

import (
	"database/sql"
	"net/http"
	"net/url"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"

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
	"github.com/holdfast-go/holdfast/test/testutil/zktest"
)

// A row is a store, with the faults that differ from server to server.
type row struct {
	stores.Store
	mutexOnly bool
	only      []string // the scenarios of a row that merely varies another

	prepare func(*testing.T, stores.Deployment) (url string) // may be nil
	erase   func(*testing.T, stores.Deployment)

	// refuse returns a URL of the store, and a switch that makes it ask for retries.
	refuse func(*testing.T, stores.Deployment) (url string, set func(on bool))
}

func rows() []row {
	redis, amazon := stores.Named("redis"), stores.Named("s3")
	amazon.Name = "s3-amazon-dates"
	return []row{
		{Store: stores.Named("sqlite"), erase: removeDirectory},
		{Store: redis, erase: flush, refuse: demandReplica},
		{Store: redis.Variant("redis-string", "layout=string"), mutexOnly: true, erase: flush, refuse: demandReplica},
		{Store: stores.Named("redlock"), mutexOnly: true, prepare: enableQuarantine, erase: flush, refuse: demandReplica},
		{Store: stores.Named("postgres"), erase: dropPostgresTables, refuse: failPostgresWrites},
		{Store: stores.Named("mysql"), erase: dropMySQLTables, refuse: failMySQLWrites},
		{Store: stores.Named("zookeeper"), erase: deleteNodes},
		{Store: stores.Named("etcd"), erase: deleteKeys, refuse: throttleEtcd},
		{Store: stores.Named("kubernetes"), erase: deleteLeases, refuse: throttleKubernetes},
		{Store: stores.Named("s3"), erase: deleteObjects, refuse: throttleS3},
		{Store: amazon, prepare: dateLikeAmazon, only: []string{"FirstHoldOutlastsItsLease"}},
		{Store: stores.Named("mongodb"), erase: dropDatabase, refuse: failMongoCommands},
	}
}

func parse(t *testing.T, d stores.Deployment) *url.URL {
	u, err := url.Parse(d.URL)
	servertest.Check(t, err)
	return u
}

// enableQuarantine restores the default, with which new servers need Init.
func enableQuarantine(t *testing.T, d stores.Deployment) string {
	url := strings.TrimSuffix(d.URL, "?quarantine=off")
	c, err := holdfast.Open(t.Context(), url, &holdfast.Options{NoPing: true})
	servertest.Check(t, err)
	defer c.Close(t.Context())
	servertest.Check(t, c.Init(t.Context(), &holdfast.InitOptions{NewQuorum: true}))
	return url
}

// blockSQLite stands for a process that is paused during a write.
func blockSQLite(t *testing.T, d stores.Deployment, length time.Duration) {
	db, err := sql.Open("sqlite", parse(t, d).Path+"/locks.db?_txlock=immediate&_pragma=busy_timeout(60000)")
	servertest.Check(t, err)
	defer db.Close()
	tx, err := db.Begin()
	servertest.Check(t, err)
	time.Sleep(length)
	servertest.Check(t, tx.Rollback())
}

// removeDirectory moves it away, because clients would create files in it during a deletion.
func removeDirectory(t *testing.T, d stores.Deployment) {
	servertest.Check(t, os.Rename(parse(t, d).Path, t.TempDir()+"/removed"))
}

func flush(_ *testing.T, d stores.Deployment) {
	for _, s := range d.Servers {
		s.(*redistest.Server).Do("FLUSHDB")
	}
}

const dropTables = "DROP TABLE holdfast_locks, holdfast_locks_meta, holdfast_locks_queue, holdfast_locks_shared, holdfast_locks_values"

func dropPostgresTables(t *testing.T, d stores.Deployment) { pgtest.Exec(t, d.URL, dropTables) }
func dropMySQLTables(t *testing.T, d stores.Deployment)    { mysqltest.Exec(t, d.URL, dropTables) }

// deleteNodes uses one transaction, as the command deleteall does.
func deleteNodes(t *testing.T, d stores.Deployment) {
	c := d.Servers[0].(*zktest.Server).Client(t)
	var ops []any
	var walk func(path string)
	walk = func(path string) {
		children, _, err := c.Children(path)
		servertest.Check(t, err)
		for _, child := range children {
			walk(path + "/" + child)
		}
		ops = append(ops, &zk.DeleteRequest{Path: path, Version: -1})
	}
	walk(parse(t, d).Path)
	servertest.Check(t, errorOf(c.Multi(ops...)))
}

func deleteKeys(t *testing.T, d stores.Deployment) {
	c := d.Servers[0].(*etcdtest.Server).Client(t)
	servertest.Check(t, errorOf(c.Delete(t.Context(), parse(t, d).Path, clientv3.WithPrefix())))
}

func deleteLeases(t *testing.T, d stores.Deployment) {
	d.Servers[0].(*k8stest.Server).Do(t, http.MethodDelete, k8stest.Leases(parse(t, d).Host), "")
}

func deleteObjects(t *testing.T, d stores.Deployment) {
	s := d.Servers[0].(*s3test.Server)
	list := s.Do(t, http.MethodGet, s3test.Bucket+"?list-type=2&prefix="+parse(t, d).Path[1:], "")
	for _, key := range regexp.MustCompile("<Key>(.*?)</Key>").FindAllStringSubmatch(list, -1) {
		s.Do(t, http.MethodDelete, s3test.Bucket+"/"+key[1], "")
	}
}

func dropDatabase(t *testing.T, d stores.Deployment) {
	servertest.Check(t, d.Servers[0].(*mongotest.Server).Client(t).Database(parse(t, d).Path[1:]).Drop(t.Context()))
}
