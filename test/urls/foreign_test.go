package urls

import (
	"testing"

	"github.com/holdfast-go/holdfast"
)

func TestOtherClientsAddressesAreRefused(t *testing.T) {
	rejected(t, "postgres, postgresql, mysql, zk, zookeeper, etcd, k8s, kubernetes, s3, mongodb",
		"Server=h;Port=5432;Uid=app;Pwd=s3cr3t", "host=h port=1 password=s3cr3t", "mysql -h h -ps3cr3t", "app:s3cr3t@tcp(h:1)/shop",
		"h:1,password=s3cr3t,ssl=True", "app:s3cr3t@a:27017,b:27017/shop", "jdbc:sqlite:/a.db", "/var/locks", "STORE=redis://:s3cr3t@h")
	rejected(t, "unknown URL scheme", "pg://h/shop", "mysql+ssl://h/shop", "sqlite3:///a.db", "minio://id:s3cr3t@h/bucket", "https://h/bucket")
	rejected(t, "no // after its scheme", "postgres:5432", "pgsql:host=h;dbname=shop", "jdbc:mysql:replication://a,b/shop")
	rejected(t, "settings outside its parameters", "jdbc:mariadb://h/shop;user=app;password=s3cr3t")
	rejected(t, "use the form", "mysql://app:s3cr3t@tcp(h:1)/shop")
	rejected(t, "invalid character", "mysql://app:s3cr3t@unix(/run/mysql.sock)/shop")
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
