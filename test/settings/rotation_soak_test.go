//go:build soak && unix

package settings

import (
	"context"
	"net/url"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/redis/go-redis/v9"
	"go.mongodb.org/mongo-driver/v2/bson"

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

const oldSecret, newSecret = "old-secret", "new-secret"

// A secretFile is a way in which a store reads a secret. Its texts have the words FILE, USER and SECRET.
type secretFile struct{ store, param, content string }

func secretFiles() (list []secretFile) {
	for _, s := range stores.Without(stores.Embedded) {
		if s.Name != "kubernetes" {
			list = append(list, secretFile{s.Name, "password_file=FILE", "SECRET"})
		}
	}
	return append(list,
		secretFile{"postgres", "passfile=FILE", "*:*:*:USER:SECRET"},
		secretFile{"postgres", "service=s&servicefile=FILE", "[s]\npassword=SECRET"},
		secretFile{"s3", "profile=p", "[p]\naws_access_key_id = USER\naws_secret_access_key = SECRET"})
}

func TestHolderSurvivesRotationOfItsSecret(t *testing.T) {
	awsDir := t.TempDir()
	t.Setenv("AWS_SHARED_CREDENTIALS_FILE", awsDir+"/secret")
	t.Setenv("AWS_CONFIG_FILE", os.DevNull)
	t.Setenv("AWS_EC2_METADATA_DISABLED", "true")
	var wg sync.WaitGroup
	defer wg.Wait()
	for _, f := range secretFiles() {
		name, _, _ := strings.Cut(f.param, "=")
		wg.Go(func() {
			t.Run(f.store+"/"+name, func(t *testing.T) {
				d, dir := stores.Named(f.store).StartWith(t, stores.Options{Password: oldSecret}), t.TempDir()
				scheme, rest, _ := strings.Cut(d.URL, "://")
				user, rest, _ := strings.Cut(rest, ":"+oldSecret+"@")
				if name == "profile" {
					dir = awsDir
				} else if user != "" {
					rest = user + "@" + rest
				}
				save := func(secret string) string {
					return servertest.WriteFile(t, dir, "secret", strings.NewReplacer("USER", user, "SECRET", secret).Replace(f.content))
				}
				outlast(t, withParam(scheme+"://"+rest, strings.Replace(f.param, "FILE", save(oldSecret), 1)), func() {
					save(newSecret)
					for _, s := range d.Servers {
						changeSecret(t, s, d.URL, user)
					}
				})
			})
		})
		time.Sleep(2 * time.Second) // A server that starts keeps a processor busy.
	}
	t.Run("kubernetes", func(t *testing.T) { rotateTokens(t, k8stest.Start(t, k8stest.Options{})) })
}

func rotateTokens(t *testing.T, s *k8stest.Server) {
	var wg sync.WaitGroup
	defer wg.Wait()
	for name, user := range map[string]string{
		"token": "token: SECRET", "tokenFile": "tokenFile: token", "oidc": "auth-provider: {name: oidc, config: {client-id: c, id-token: SECRET}}",
	} {
		wg.Go(func() {
			t.Run(name, func(t *testing.T) {
				namespace, dir := s.Namespace(t), t.TempDir()
				save := func(account string) string {
					s.Kubectl(t, "", "-n", namespace, "create", "serviceaccount", account)
					s.Grant(t, namespace, "system:serviceaccount:"+namespace+":"+account, "get", "create", "update")
					token := strings.TrimSpace(s.Kubectl(t, "", "-n", namespace, "create", "token", account))
					servertest.WriteFile(t, dir, "token", token)
					return k8stest.WriteKubeconfig(t, dir, s.Cluster(), strings.Replace(user, "SECRET", token, 1))
				}
				outlast(t, s.URLFor(namespace, save("old")), func() {
					s.Kubectl(t, "", "-n", namespace, "delete", "rolebindings", "--all")
					save("new")
				})
			})
		})
	}
}

// outlast checks that a lease outlives its default TTL after a rotation, and that its client still works.
func outlast(t *testing.T, url string, rotate func()) {
	c := open(t, url, nil)
	lease, err := c.Mutex("job", nil).Lock(t.Context())
	must(t, err)
	rotate()
	time.Sleep(32 * time.Second)
	must(t, lease.Check())
	must(t, lease.Unlock())
	must(t, c.Do(t.Context(), "next", func(context.Context, *holdfast.Lease) error { return nil }))
}

// changeSecret also ends the sessions that the old secret has opened.
func changeSecret(t *testing.T, server stores.Server, address, user string) {
	switch s := server.(type) {
	case *redistest.Server:
		s.Do("CONFIG", "SET", "requirepass", newSecret)
		admin := redis.NewClient(&redis.Options{Addr: s.Addr(), Password: newSecret})
		defer admin.Close()
		must(t, admin.Do(t.Context(), "CLIENT", "KILL", "USER", "default").Err())
	case *pgtest.Server:
		s.Exec(t, "ALTER ROLE "+user+" PASSWORD '"+newSecret+"'")
		s.Exec(t, "SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '"+user+"'")
	case *mysqltest.Server:
		s.Exec(t, "ALTER USER app IDENTIFIED BY '"+newSecret+"'; KILL USER app")
	case *etcdtest.Server:
		_, err := s.Client(t).UserChangePassword(t.Context(), user, newSecret)
		must(t, err)
	case *zktest.Server:
		u, _ := url.Parse(address)
		setACLs(t, s.Client(t), u.Path, zk.DigestACL(zk.PermAll, user, newSecret))
	case *s3test.Server:
		s.SetPassword(newSecret)
	case *mongotest.Server:
		s.Admin("dropUser", user, nil)
		s.Admin("createUser", user, bson.M{"pwd": newSecret, "roles": bson.A{"readWriteAnyDatabase"}})
	default:
		t.Fatalf("add %T to this test", s)
	}
}

func setACLs(t *testing.T, c *zk.Conn, path string, acl []zk.ACL) {
	children, _, err := c.Children(path)
	must(t, err)
	for _, child := range children {
		setACLs(t, c, path+"/"+child, acl)
	}
	_, err = c.SetACL(path, acl, -1)
	must(t, err)
}
