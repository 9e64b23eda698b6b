package urls

import (
	"regexp"
	"strings"
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestAdviceNamesTheRightStore(t *testing.T) {
	schemes := regexp.MustCompile(`\b(redis(\+\w+)?|postgres|mysql|zookeeper|etcd|sqlite|kubernetes|s3|mongodb):/`)
	for want, addresses := range map[string][]string{
		"postgres": {
			"Host=h;Port=1;Database=shop;Username=app;Password=s3cr3t", "Server=h;Port=5432;Uid=app;Pwd=s3cr3t",
			"host=h port=1 password=s3cr3t", `"dbname=shop"`, "service=app", "pgsql:host=h;dbname=shop", "Driver={PostgreSQL};Server=h;Uid=app",
			"psql -h h -U app shop", "h:5432/shop", "app:s3cr3t@h:5432/shop", "postgres:5432", "jdbc:postgresql:shop", "pg://h/shop",
		},
		"mysql": {
			"Server=h;Uid=app;Pwd=s3cr3t", "server=h; port=3306; user=app; password=s3cr3t; sslmode=none", "host=h port=3306 user=app",
			"mysql:host=h;dbname=shop", "mysql -h h -ps3cr3t", "app:s3cr3t@tcp(h:1)/shop", "h:3306", "jdbc:mysql:replication://a,b/shop",
			"mysql+ssl://h/shop", "jdbc:mariadb://h/shop;user=app;password=s3cr3t",
		},
		"redis":          {"h:1,password=s3cr3t,ssl=True", "h,abortConnect=false", "host=h port=6379", "redis-cli -h h", "h:6379/0"},
		"redis+sentinel": {"a,b,serviceName=m", "a:26379,b:26379", "redis-sentinel://a/0", "sentinel://a"},
		"redis+unix":     {"redis+socket:///s"},
		"zookeeper":      {"a:2181,b:2181/locks", "zkCli.sh -server a", "zookeeper:2181"},
		"etcd":           {"a:2379,b:2379", "etcdctl --endpoints=a:1", "etcd3://a"},
		"sqlite":         {"Data Source=app.db;Version=3", "jdbc:sqlite:/a.db", "sqlite+aiosqlite:///a.db", "sqlite3:///a.db", "file:///a", "/var/locks"},
		"kubernetes":     {"kubectl -n jobs", "~/.kube/config", "/etc/app/kubeconfig", "kube://jobs", "a:6443"},
		"s3":             {"aws s3 ls", "arn:aws:s3:::bucket/locks", "bucket.s3.eu-west-1.amazonaws.com", "s3a://bucket", "minio://id:s3cr3t@h/bucket"},
		"mongodb":        {"mongosh --host h", "app:s3cr3t@a:27017,b:27017/shop", "mongodb:27017", "mongo://h/shop", "jdbc:mongodb://h/shop"},
		"postgres mysql": {"Server=h;Database=shop;User Id=app;Password=s3cr3t"},

		"etcd s3 kubernetes": {"http://a:2379,http://b:2379", "https://h/bucket"},

		"redis postgres mysql zookeeper etcd mongodb": {"localhost", "h:1", "jdbc:sqlserver://h;databaseName=shop", "address=h;password=s3cr3t"},
	} {
		for _, address := range addresses {
			err := check(holdfast.Open, address)
			if err == nil {
				t.Errorf("%s was accepted", address)
				continue
			}
			var got []string
			for _, m := range schemes.FindAllStringSubmatch(err.Error(), -1) {
				got = append(got, m[1])
			}
			if strings.Join(got, " ") != want || leaks(err.Error()) {
				t.Errorf("%s: %v; want advice for %s", address, err, want)
			}
		}
	}
}

func TestOtherClientsURLsAreAccepted(t *testing.T) {
	for _, url := range []string{
		"jdbc:mysql://h/test?user=app&password=s3cr3t&useSSL=false", "JDBC:mariadb://h/test?user=app", "r2dbc:mysql://app@h/test",
		"mysql://app@h/test?autoReconnect=true&rewriteBatchedStatements=true&zeroDateTimeBehavior=convertToNull&sslMode=REQUIRED",
		"jdbc:postgresql://h/shop?user=app&password=s3cr3t&reWriteBatchedInserts=true&targetServerType=primary&TimeZone=UTC",
		"postgresql+pg8000://h/shop", "postgresql+psycopg_async://h/shop", "pgsql://h/shop", "pgx5://h/shop",
		"mysql+mysqlconnector://app@h/test", "mysql+aiomysql://app@h/test", "mariadb+pymysql://app@h/test", "trilogy://app@h/test",
		"postgresql+asyncpg://h/shop?ssl=prefer&prepared_statement_cache_size=0", "postgres://h/shop?ssl=require&tls_insecure=true",
		"redis://h/1?health_check_interval=30&socket_keepalive=yes&socket_timeout=0.5&retry_on_timeout=True&decode_responses=True&encoding=UTF-8",
		"rediss://h?ssl_cert_reqs=required&ssl_check_hostname=false&max_connections=", "redis://h?family=0&maxRetriesPerRequest=null&connectTimeout=10000",
		"mongodb://app:s3cr3t@a,b/shop?replicaSet=rs&authSource=admin&retryWrites=true&w=majority&appName=shop", "s3://bucket/locks/",
	} {
		if err := check(holdfast.Open, url); err != nil {
			t.Errorf("%s: %v", url, err)
		}
	}
}

func TestOneErrorListsAllChanges(t *testing.T) {
	for url, changes := range map[string][]string{
		"jdbc:mysql://a,b/test?user=app&fooBar=1&useSSL=true&ssl_ca=f":              {"fooBar is unknown", "useSSL", "tls_ca", "several hosts"},
		"jdbc:postgresql://h/shop?fooBar=1&sslfactory=x&hostaddr=a&sslMode=require": {"fooBar is unknown", "sslfactory", "hostaddr", "did you mean sslmode"},
		"redis://h?fooBar=True&encoding=latin-1&keyPrefix=a":                        {"fooBar", "utf-8", "use prefix"},
		"zk://h?sessionTimeout=5000&retries=3":                                      {"session_timeout with a unit", "retries"},
		"etcd://h?namespace=a&cacert=f&user=a":                                      {"use prefix", "use tls_ca", "USER:PASSWORD@"},
		"k8s://a?namespace=a&contxt=b":                                              {"kubernetes://NAMESPACE", "did you mean context"},
		"s3://b?regoin=a&tenant=private":                                            {"did you mean region", "tenant"},
		"mongodb://h?colection=a&fooBar=1":                                          {"did you mean collection", "fooBar"},
		"sqlite:/a?mode=rwc&cache=shared":                                           {"mode", "cache"},
	} {
		for _, change := range changes {
			rejected(t, change, url)
		}
	}
}
