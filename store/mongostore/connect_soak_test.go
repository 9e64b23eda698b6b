//go:build soak

package mongostore

import (
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/mongostore/mongotest"
)

func wantOpenError(t *testing.T, url string, class error, text string) {
	t.Helper()
	c, err := holdfast.Open(t.Context(), url, nil)
	t.Log(err)
	if wantError(t, err, class, text); err == nil {
		c.Close(t.Context())
	}
}

func TestLoginAndRightsAreExplained(t *testing.T) {
	t.Parallel()
	s := mongotest.Start(t, mongotest.Options{Password: "secret"})
	wantOpenError(t, "mongodb://"+s.Addr(), driver.ErrRefused, "requires a login")
	wantOpenError(t, "mongodb://app:secret2@"+s.Addr(), driver.ErrRefused, "the password")
	wantOpenError(t, "mongodb://app:secret%07@"+s.Addr(), driver.ErrRefused, "the password")
	wantOpenError(t, "mongodb://app:secret@"+s.Addr()+"/shop", driver.ErrRefused, "authSource")
	s.Admin("createRole", "locks", bson.M{"roles": bson.A{}, "privileges": bson.A{bson.M{
		"resource": bson.M{"db": "holdfast", "collection": "holdfast_locks"}, "actions": bson.A{"find", "insert", "update", "remove"},
	}}})
	s.Admin("updateUser", mongotest.User, bson.M{"roles": bson.A{"locks"}})
	url := "mongodb://app:secret@" + s.Addr()
	wantOpenError(t, url+"?collection=other", driver.ErrRefused, `"holdfast.other"`)
	b := openBackend(t, url)
	item, err := create(t.Context(), b, "k")
	servertest.Check(t, err)
	servertest.Check(t, b.Delete(t.Context(), item))
	wantFinding(t, b, "watch", driver.Warning, "lacks the action changeStream")
	wantFinding(t, b, "collection", driver.Unchecked, "lacks a right")
}

// resetAndRead breaks every connection, and checks that concurrent reads succeed.
func resetAndRead(t *testing.T, link *servertest.Link, b *backend) {
	t.Helper()
	link.Reset()
	var wg sync.WaitGroup
	for range 8 {
		wg.Go(func() {
			if _, err := b.Get(t.Context(), "k"); err != nil {
				t.Error(err)
			}
		})
	}
	wg.Wait()
}

func TestPasswordFileRotates(t *testing.T) {
	t.Parallel()
	s := mongotest.Start(t, mongotest.Options{Password: "secret "}) // the second reading of the file
	link, file := servertest.NewLink(t, s.Addr()), servertest.WriteFile(t, t.TempDir(), "password", "secret ")
	b := openBackend(t, "mongodb://app@"+link.Addr()+"/?directConnection=true&timeout=20s&password_file="+file)
	resetAndRead(t, link, b)
	servertest.Check(t, os.WriteFile(file, []byte("\ufeffnew\r\n"), 0o600))
	resetAndRead(t, link, b)
	s.Admin("updateUser", mongotest.User, bson.M{"pwd": "new"})
	resetAndRead(t, link, b)
}

func TestTLSWorksAndItsMistakesAreExplained(t *testing.T) {
	t.Parallel()
	s := mongotest.Start(t, mongotest.Options{TLS: true, Standalone: true, Password: "secret"})
	open(t, s.URL(t))
	url := "mongodb://" + s.Addr()
	user := bson.D{{Key: "createUser", Value: "CN=localhost"}, {Key: "roles", Value: bson.A{bson.M{"role": "readWrite", "db": "holdfast"}}}}
	servertest.Check(t, s.Client(t).Database("$external").RunCommand(t.Context(), user).Err())
	open(t, url+"?authMechanism=MONGODB-X509&tlsCAFile="+s.CAFile()+"&tlsCertificateKeyFile="+s.PairFile())
	wantOpenError(t, url, driver.ErrUnavailable, "needs tls=true")
	wantOpenError(t, url+"?tls=true", driver.ErrUnavailable, "tls_ca")
	wantOpenError(t, url+"?tlsCAFile="+s.CAFile(), driver.ErrUnavailable, "tls_cert")
}

func TestWrongAddressIsExplained(t *testing.T) {
	t.Parallel()
	s := mongotest.Shared(t)
	wantOpenError(t, "mongodb://"+servertest.Addr(t), driver.ErrUnavailable, "MongoDB is running")
	wantOpenError(t, "mongodb://"+s.Addr()+"?replicaSet=other", driver.ErrUnavailable, "replicaSet")
	wantOpenError(t, s.URL(t)+"&replicaSet=other", driver.ErrUnavailable, "replicaSet")
	wantOpenError(t, s.URL(t)+"&tls=true", driver.ErrUnavailable, "serves TLS")
}

func TestLeaseSurvivesAPoolOfDeadConnections(t *testing.T) {
	t.Parallel()
	s := mongotest.Shared(t)
	old := servertest.NewLink(t, s.Addr())
	front := servertest.NewLink(t, old.Addr())
	c := open(t, front.URL(s.URL(t))+"&heartbeatFrequencyMS=60000") // The driver's monitor does not help.
	old.Delay(20 * time.Millisecond)
	testutil.Eventually(t, "the pool has grown", func() bool {
		var wg sync.WaitGroup
		for i := range 40 {
			wg.Go(func() { _, _ = c.Holder(t.Context(), strings.Repeat("x", i+1)) })
		}
		wg.Wait()
		return old.Connections() > 15
	})
	const ttl = 9 * time.Second
	lease, err := c.Mutex("held", &holdfast.MutexOptions{TTL: ttl}).Lock(t.Context())
	servertest.Check(t, err)
	front.Redirect(s.Addr())
	old.DropRequests()
	time.Sleep(ttl + time.Second)
	servertest.Check(t, lease.Unlock())
}

func TestDatabaseWithOtherCapitalsCannotBeRead(t *testing.T) {
	t.Parallel()
	url := "mongodb://" + mongotest.Start(t, mongotest.Options{}).Addr()
	early := open(t, url+"/Shop")
	servertest.Check(t, errorOf(create(t.Context(), openBackend(t, url+"/shop"), "k")))
	wantOpenError(t, url+"/Shop", driver.ErrRefused, "other capitals")
	wantError(t, errorOf(admin.Of(early).List(t.Context())), driver.ErrRefused, "other capitals")
	wantError(t, errorOf(early.HoldersOf(t.Context(), "k")), driver.ErrRefused, "other capitals")
	servertest.Check(t, errorOf(admin.Of(open(t, url+"/shop")).List(t.Context())))
}

// A reset also hits the connection on which the driver checks the server.
func TestReadsSurviveResetOfAllConnections(t *testing.T) {
	s := mongotest.Start(t, mongotest.Options{Password: "secret"})
	link := servertest.NewLink(t, s.Addr())
	b := openBackend(t, "mongodb://app:secret@"+link.Addr()+"/?directConnection=true&timeout=20s")
	for range 40 {
		resetAndRead(t, link, b)
	}
}
