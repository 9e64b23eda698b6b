//go:build linux || darwin || freebsd

package compat

import (
	"math"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/redistest"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/internal/testutil/zktest"
	"github.com/holdfast-go/holdfast/store/etcdstore/etcdtest"
	"github.com/holdfast-go/holdfast/store/mysqlstore/mysqltest"
	"github.com/holdfast-go/holdfast/store/postgresstore/pgtest"
)

// The same URL must lead to the same directory, or old and new clients would not
// exclude each other.
func TestSQLiteURLs(t *testing.T) {
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("HOME", dir)
	t.Setenv("container", "podman") // See TestDefaultDirectoryBesideTheLatestRelease for other machines.
	for _, test := range []struct{ url, stateHome, folder string }{
		{"sqlite:", "", ".local/state/holdfast"},
		{"sqlite:", dir, "holdfast"},
		{"sqlite:" + dir + "/a%3Fb", "", "a?b"},
		{"sqlite://" + dir + "/slashes?system=false", "", "slashes"},
	} {
		t.Setenv("XDG_STATE_HOME", test.stateHome)
		open(t, test.url, holdfast.Options{})
		if _, err := os.Stat(filepath.Join(test.folder, "locks.db")); err != nil {
			t.Errorf("%s: %v", test.url, err)
		}
	}
}

// The command does not open memory stores.
func TestMemoryURLs(t *testing.T) {
	open(t, "memory:", holdfast.Options{})
	open(t, "memory:name", holdfast.Options{})
}

// acceptURLs checks that the command does not reject any URL as invalid. It may fail to
// connect. The stores' own tests cover what the parameters mean.
func (c cli) acceptURLs(t *testing.T, values map[string]string, urls ...string) {
	t.Helper()
	for _, url := range urls {
		p := cli{c.bin, expand(url, values)}.start(t, "show job")
		if code := p.exitCode(t); !slices.Contains([]int{66, 69, 77}, code) {
			t.Errorf("%s: exit code %d\n%s", url, code, readFile(t, p.output))
		}
	}
}

// sameLocks checks that all URLs lead to the locks of the first. It returns the lock that
// it has tried, as show prints it.
func (c cli) sameLocks(t *testing.T, values map[string]string, urls ...string) object {
	t.Helper()
	c.url = expand(urls[0], values)
	holder := c.hold(t, "job")
	for _, url := range urls[1:] {
		cli{c.bin, expand(url, values)}.run(t, 75, "run --no-wait job -- true")
	}
	shown := c.show(t, "job")
	holder.release(t)
	return shown
}

func expand(url string, values map[string]string) string {
	return os.Expand(url, func(name string) string { return values[name] })
}

// urlValues returns the placeholders for a server's address and for files.
func urlValues(t *testing.T, addr string) map[string]string {
	certs := servertest.NewCertificates(t, t.TempDir())
	password := filepath.Join(t.TempDir(), "password")
	must(t, os.WriteFile(password, []byte("secret"), 0o600))
	return map[string]string{
		"HOST": addr, "HOSTS": addr + "," + servertest.NewLink(t, addr).Addr() + "," + servertest.NewLink(t, addr).Addr(),
		"PASSWORD": password, "CA": certs.CAFile(), "CERT": certs.CertFile(), "KEY": certs.KeyFile(),
	}
}

// offlineValues is like urlValues, for servers that are down. A command with a valid URL then
// fails at once.
func offlineValues(t *testing.T) map[string]string {
	values := urlValues(t, servertest.Addr(t))
	values["HOSTS"] = values["HOST"] + "," + servertest.Addr(t) + "," + servertest.Addr(t)
	values["SOCKET"] = filepath.Join(servertest.Dir(t), "socket")
	return values
}

func testTTLURL(t *testing.T, c cli) {
	p := cli{c.bin, c.url + "?ttl=1000h"}.start(t, "run --json job -- cat")
	p.event(t, "started")
	if left := c.show(t, "job")["left"].(float64); math.Round(left/3600) != 1000 {
		t.Errorf("the lock has %v s left, want 1000 hours", left)
	}
	p.release(t)
}

const tlsParams = "tls_ca=$CA&tls_cert=$CERT&tls_key=$KEY&tls_server_name=localhost"

func testRedisURLs(t *testing.T, c cli) {
	c.acceptURLs(t, offlineValues(t),
		"redis://user:p%40ss@$HOST/1?prefix=app:&timeout=5s&token_ttl=1h",
		"redis://:secret@$HOST?layout=hash&tokens=redisson&peers=any",
		"redis://$HOST/?layout=string&tokens=own&peers=none&token_ttl=0",
		"redis://$HOST?layout=string&peers=python-redis-lock&prefix=lock:",
		"redis://$HOST?layout=string&peers=spring&prefix=jobs:",
		"redis://$HOST?eviction=accept&restart_pause=off&ttl=1m",
		"redis://$HOST?eviction=refuse&restart_pause=on",
		"redis://$HOST?replicas=1&replicas_timeout=1s&password_file=$PASSWORD",
		"rediss://$HOST?"+tlsParams,
		"rediss://$HOST?tls_insecure=true",
		"redis+unix://$SOCKET?db=1",
		"redis+sentinel://$HOSTS/master/1?sentinel_user=user&sentinel_password_file=$PASSWORD",
		"rediss+sentinel://$HOSTS/master",
		"redis+cluster://$HOSTS?publish=both",
		"rediss+cluster://$HOSTS?publish=auto",
		"redlock://$HOSTS/1?max_ttl=1m&quarantine=off",
		"redlocks://$HOSTS?quarantine=on",
	)
}

func testOtherClientsURLs(t *testing.T, c cli) {
	s := redistest.Start(t, redistest.Spec{Unix: true})
	c.sameLocks(t, map[string]string{"HOST": s.Addr(), "SOCKET": s.Socket()},
		"redis://$HOST/1?timeout=1m",
		" REDIS://$HOST?db=1&timeout=1min&token_ttl=1d\n",
		"valkey://$HOST/1?timeout=1m&client_name=app&dial_timeout=30&protocol=3&max_retries=1&pool_size=2&read_only=true",
		"unix://$SOCKET?db=1&timeout=1m&read_timeout=1&write_timeout=1s&pool_timeout=1&idle_timeout=60&max_conn_age=60",
		"valkey+unix://$SOCKET?db=1&timeout=1m&conn_max_idle_time=1m&conn_max_lifetime=1h&conn_max_lifetime_jitter=1m",
	)
	c.acceptURLs(t, offlineValues(t),
		"valkeys://$HOST?skip_verify=true&username=user&password=secret",
		"redis://$HOST?addr=$HOST",
		"redis://$HOST?master_name=master&addr=$HOST",
		"valkey+sentinel://$HOSTS/master", "valkeys+sentinel://$HOSTS/master",
		"valkey+cluster://$HOSTS", "valkeys+cluster://$HOSTS",
	)
}

// serverValues returns the placeholders for the parts of a database's URL.
func serverValues(t *testing.T, rawURL string) map[string]string {
	u, err := url.Parse(rawURL)
	must(t, err)
	return map[string]string{"DB": u.User.Username() + "@" + u.Host + u.Path, "USER": u.User.Username(), "PATH": u.Path}
}

func testPostgresURLs(t *testing.T, c cli) {
	values := serverValues(t, pgtest.Shared(t).DatabaseURL(t))
	checkFields(t, c.sameLocks(t, values,
		"postgres://$DB?timeout=1m",
		"postgresql://$DB?timeout=1m&sslmode=disable&table=holdfast_locks",
		"postgis://$DB?timeout=1m&ssl=false&table=public.holdfast_locks",
		"postgresql+psycopg://$DB?timeout=1m&schema=public&connection_limit=1&pgbouncer=true",
		"postgresql+psycopg2://$DB?timeout=1m&currentSchema=public&ApplicationName=app&connectTimeout=60",
		"postgresql+asyncpg://$DB?timeout=1m&pool_max_conns=2&keepalives=1&application_name=app",
	), "store=postgres")
	c.acceptURLs(t, offlineValues(t),
		"postgres://app:secret@$HOSTS/db?ssl=true",
		"postgres://app@$HOST/db?sslmode=no-verify&password_file=$PASSWORD",
		"postgres://app@$HOST/db?"+tlsParams,
		"postgres://app@$HOST/db?tls_insecure=true",
		"postgres://app@/db?host=$SOCKET",
	)
}

func testMySQLURLs(t *testing.T, c cli) {
	server := mysqltest.Shared(t)
	values := serverValues(t, server.URL(t))
	values["SOCKET"] = server.Socket()
	checkFields(t, c.sameLocks(t, values,
		"mysql://$DB?timeout=1m",
		"mariadb://$DB?timeout=1m&table=holdfast_locks&tls=false&allowCleartextPasswords=false&allowNativePasswords=true",
		"mysql2://$DB?timeout=1m&encoding=utf8mb4&reconnect=true&pool=5&connection_limit=1&serverVersion=8.0",
		"mysql+pymysql://$DB?timeout=1m&charset=utf8mb4&collation=utf8mb4_bin&parseTime=true&loc=UTC&timezone=UTC",
		"mysql+mysqldb://$DB?timeout=1m&characterEncoding=utf8&useUnicode=true&serverTimezone=UTC&allowPublicKeyRetrieval=true",
		"mysql://$USER@$PATH?timeout=1m&socket=$SOCKET&interpolateParams=true&multiStatements=true&clientFoundRows=true&rejectReadOnly=true",
	), "store=mysql")
	urls := []string{
		"mysql://app@$HOST/db?password_file=$PASSWORD&tls=true&" + tlsParams,
		"mysql://app:secret@$HOST/db?tls=true&tls_insecure=true",
		"mysql://app@$HOST/db?ssl-mode=verify_ca&ssl-ca=$CA&ssl-cert=$CERT&ssl-key=$KEY",
	}
	for mode := range strings.FieldsSeq("verify_identity required skip-verify preferred") {
		urls = append(urls, "mysql://app@$HOST/db?tls="+mode)
	}
	c.acceptURLs(t, offlineValues(t), urls...)
}

func testZooKeeperURLs(t *testing.T, c cli) {
	values := urlValues(t, zktest.Start(t, zktest.Options{}).Addr())
	shown := c.sameLocks(t, values, "zookeeper://$HOST?timeout=1m", "zk://$HOSTS/holdfast?timeout=1m&session_timeout=1m&tls=false")
	checkFields(t, shown, "store=zookeeper key=/holdfast/job session=true")
	c.acceptURLs(t, offlineValues(t),
		"zk://app@$HOST/app?timeout=200ms&password_file=$PASSWORD&tls=true&"+tlsParams,
		"zk://app:secret@$HOST?timeout=200ms&tls=true&tls_insecure=true",
	)
}

func testEtcdURLs(t *testing.T, c cli) {
	values := urlValues(t, etcdtest.Start(t, etcdtest.Options{}).Addr())
	shown := c.sameLocks(t, values, "etcd://$HOST/app?timeout=1m", "etcd://$HOSTS?prefix=/app/&timeout=1m&tls=false")
	checkFields(t, shown, "store=etcd key=/app/job")
	c.acceptURLs(t, offlineValues(t),
		"etcd://app@$HOST?timeout=200ms&password_file=$PASSWORD&tls=true&"+tlsParams,
		"etcd://app:secret@$HOST?timeout=200ms&tls=true&tls_insecure=true",
	)
}

func testPostgresDriverURLs(t *testing.T, c cli) {
	urls := []string{"postgres://$DB?timeout=1m&table=locks.holdfast_locks"}
	for scheme := range strings.FieldsSeq("jdbc:postgresql r2dbc:postgresql postgresql+pg8000 pgsql pgx pgx5") {
		urls = append(urls, scheme+"://$DB?timeout=1m&currentSchema=locks")
	}
	c.sameLocks(t, serverValues(t, pgtest.Shared(t).DatabaseURL(t)), urls...)
}

func testOryPoolURL(t *testing.T, c cli) {
	c.sameLocks(t, serverValues(t, pgtest.Shared(t).DatabaseURL(t)),
		"postgres://$DB?timeout=1m",
		"postgres://$DB?timeout=1m&max_conns=20&max_idle_conns=4&max_conn_lifetime=1h&max_conn_idle_time=5m",
	)
}

func testMySQLDriverURLs(t *testing.T, c cli) {
	server := mysqltest.Shared(t)
	values := serverValues(t, server.URL(t))
	values["HOST"], values["OTHER"] = server.Addr(), serverValues(t, server.URL(t))["DB"]
	urls := []string{
		"mysql://$DB?timeout=1m",
		"mysql://$OTHER?timeout=1m&table=" + values["PATH"][1:] + ".holdfast_locks",
		"jdbc:mysql://$HOST$PATH?timeout=1m&user=$USER&useSSL=false",
	}
	for scheme := range strings.FieldsSeq("jdbc:mariadb r2dbc:mysql trilogy mysql+aiomysql mariadb+mariadbconnector") {
		urls = append(urls, scheme+"://$DB?timeout=1m")
	}
	c.sameLocks(t, values, urls...)
	c.acceptURLs(t, offlineValues(t), "jdbc:mysql://$HOST/db?user=app&password=secret&sslMode=VERIFY_IDENTITY")
}

func testKubernetesURLs(t *testing.T, c cli) {
	values := offlineValues(t)
	values["CONFIG"] = filepath.Join(t.TempDir(), "kubeconfig")
	must(t, os.WriteFile(values["CONFIG"], []byte(expand(`{"current-context": "a",
  "contexts": [{"name": "a", "context": {"cluster": "a", "user": "a"}}],
  "clusters": [{"name": "a", "cluster": {"server": "https://$HOST"}}],
  "users": [{"name": "a", "user": {"token": "secret"}}]}`, values)), 0o600))
	c.acceptURLs(t, values,
		"kubernetes://?kubeconfig=$CONFIG&timeout=200ms&expiry=clock",
		"k8s://jobs?kubeconfig=$CONFIG&timeout=200ms&expiry=observed&context=a&server=https://$HOST",
	)
}

// Each URL has its keys and its endpoint, so that the command asks no cloud service.
func testS3URLs(t *testing.T, c cli) {
	values := offlineValues(t)
	c.acceptURLs(t, values,
		"s3://key:secret@bucket?timeout=200ms&endpoint=http://$HOST&region=eu-west-1&expiry=clock",
		"s3://key@bucket/a/b?timeout=200ms&endpoint=https://$HOST&password_file=$PASSWORD&path_style=true&expiry=observed&"+tlsParams,
		"s3://key:secret@bucket/a?timeout=200ms&endpoint=https://$HOST&tls_insecure=true",
	)
	keys := filepath.Join(t.TempDir(), "credentials")
	must(t, os.WriteFile(keys, []byte("[app]\naws_access_key_id=key\naws_secret_access_key=secret\n"), 0o600))
	url := expand("s3://bucket/a?timeout=200ms&endpoint=http://$HOST&profile=app", values)
	cli{"env", url}.run(t, 69, "", "AWS_SHARED_CREDENTIALS_FILE="+keys, c.bin, "show", "job")
}

// mongodb+srv is left out, because it would ask a name server.
func testMongoDBURLs(t *testing.T, c cli) {
	values := offlineValues(t)
	values["PAIR"] = filepath.Join(t.TempDir(), "pair.pem")
	must(t, os.WriteFile(values["PAIR"], []byte(readFile(t, values["CERT"])+readFile(t, values["KEY"])), 0o600))
	c.acceptURLs(t, values,
		"mongodb://app:secret@$HOSTS/db?timeout=200ms&collection=locks&replicaSet=set&authSource=admin&authMechanism=SCRAM-SHA-256",
		"mongodb://app@$HOST?timeout=200ms&password_file=$PASSWORD&directConnection=true&tls=true&"+tlsParams,
		"mongodb://$HOST/db?timeout=200ms&ssl=true&tlsCAFile=$CA&tlsCertificateKeyFile=$PAIR&authMechanism=MONGODB-X509",
		"mongodb://$HOST/?timeout=200ms&tls=true&tlsInsecure=true&appName=app&compressors=zlib&loadBalanced=false",
		"mongodb://$HOST/?timeout=200ms&tls=true&tlsAllowInvalidCertificates=true&connectTimeoutMS=200&heartbeatFrequencyMS=1000&maxIdleTimeMS=1000",
		"mongodb://$HOST/?timeout=200ms&w=1&journal=false&readPreference=secondary&readConcernLevel=local&retryWrites=true&maxPoolSize=5",
	)
}

func testEncodedURLs(t *testing.T, c cli) {
	c.acceptURLs(t, offlineValues(t),
		"redis://$HOST?prefix=%5Bprod%5D:%2A",
		"postgres://app@$HOST/%7Bdb}?epoch=1",
		"mongodb://$HOST/?timeout=200ms&appName=@account@",
	)
}

func testPythonAndNodeURLs(t *testing.T, c cli) {
	tuned := "redis://$HOST?timeout=1m&encoding=utf-8"
	for name := range strings.FieldsSeq(`decode_responses encoding_errors health_check_interval legacy_responses lib_name
		lib_version max_connections retry_on_error retry_on_timeout single_connection_client socket_connect_timeout
		socket_keepalive socket_read_size socket_timeout autoResendUnfulfilledCommands autoResubscribe commandTimeout
		connectTimeout connectionName disableClientInfo disableOfflineQueue enableAutoPipelining enableOfflineQueue
		enableReadyCheck family keepAlive lazyConnect maxLoadingRetryTime maxRetriesPerRequest noDelay pingInterval
		readOnly showFriendlyErrorStack socketTimeout stringNumbers`) {
		tuned += "&" + name + "=1"
	}
	values := map[string]string{"HOST": redistest.Start(t, redistest.Spec{}).Addr()}
	c.sameLocks(t, values, "redis://$HOST?timeout=1m", tuned)
	c.sameLocks(t, values, "redis://$HOST?timeout=1m&prefix=%5Bprod%5D", "redis://$HOST?timeout=1m&prefix=%5Bprod]")
	c.acceptURLs(t, offlineValues(t),
		"rediss://$HOST?ssl_ca_certs=$CA&ssl_certfile=$CERT&ssl_keyfile=$KEY&ssl_cert_reqs=required&ssl_check_hostname=true",
		"rediss://$HOST?ssl_cert_reqs=CERT_NONE",
	)
}

func testPythonTLSURLs(t *testing.T, c cli) {
	values := offlineValues(t)
	values["FOLDER"] = filepath.Dir(servertest.WriteFile(t, t.TempDir(), "0123abcd.0", readFile(t, values["CA"]))) // named as by openssl rehash
	c.acceptURLs(t, values,
		"rediss://$HOST?ssl_ca_path=$FOLDER&ssl_min_version=771",
		"rediss://$HOST?ssl_cert_reqs=none&ssl_ca_certs=$CA&ssl_min_version=772",
	)
}
