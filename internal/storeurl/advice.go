package storeurl

import (
	"regexp"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A store is what the advice for another client's address says about one store.
type store struct{ name, form, tls string }

var (
	redis, postgres, mysql  = row("redis").store, PostgreSQL.store, MySQL.store
	zookeeper, etcd, sqlite = row("zookeeper").store, row("etcd").store, row("sqlite").store
	kubernetes, s3, mongodb = Kubernetes.store, S3.store, row("mongodb").store

	sentinel    = store{"Redis Sentinel", "redis+sentinel://USER:PASSWORD@HOST:PORT,HOST:PORT/MASTER", "the scheme rediss+sentinel"}
	redisSocket = store{"a Redis socket", "redis+unix:///PATH", ""}
	s3Server    = store{"a server that is compatible with S3", "s3://BUCKET/PREFIX?endpoint=https://HOST:PORT", ""}
)

func (s store) advice() string {
	if s.tls == "" {
		return s.form
	}
	return s.form + ", with " + s.tls + " for TLS"
}

// A clue is a pattern, without regard to case, and the stores that it suggests.
type clue struct {
	pattern func() *regexp.Regexp
	stores  []store
}

func suggests(pattern string, stores ...store) clue {
	return clue{lazyregexp.New(`(?i)` + pattern), stores}
}

// guess returns the stores of the first clue that s matches.
func guess(s string, clues []clue) []store {
	for _, c := range clues {
		if c.pattern().MatchString(s) {
			return c.stores
		}
	}
	return nil
}

var schemeClues = []clue{
	suggests(`sentinel`, sentinel),
	suggests(`redis.*(socket|unix)`, redisSocket),
	suggests(`redis|valkey`, redis),
	suggests(`sqlite|^file$`, sqlite),
	suggests(`postgres|^pg|psql`, postgres),
	suggests(`mysql|maria`, mysql),
	suggests(`^zoo|^zk`, zookeeper),
	suggests(`etcd`, etcd),
	suggests(`^kube|^k[38]s`, kubernetes),
	suggests(`minio|seaweed|^s3\+http`, s3Server),
	suggests(`^s3|^aws`, s3),
	suggests(`mongo`, mongodb),
	suggests(`^https?$`, etcd, s3, kubernetes),
}

// Advice returns the forms of the stores that an unknown scheme suggests, or "".
func Advice(scheme string) string {
	var forms []string
	for _, s := range guess(scheme, schemeClues) {
		forms = append(forms, "for "+s.name+", use "+s.advice())
	}
	return strings.Join(forms, "; ")
}

func port(numbers string) string { return `(port\s*=\s*|[\w\]]:)(` + numbers + `)([\s,;/?"']|$)` }

func key(names string) string { return `(^|[\s,;"'])(` + names + `)\s*=` }

// addressClues has the stronger ones first: a program or driver, a port, and then keywords.
var addressClues = []clue{
	suggests(`^psql\s|driver\s*=\s*\{?postgres`, postgres),
	suggests(`^(mysql|mariadb)\s|driver\s*=\s*\{?(mysql|maria)`, mysql),
	suggests(`^(redis|valkey)-cli\s`, redis),
	suggests(`^zkCli(\.sh)?\s`, zookeeper),
	suggests(`^etcdctl\s`, etcd),
	suggests(`^kubectl\s|^[^=]*(\.kube[/\\]config|kubeconfig)$`, kubernetes),
	suggests(`^aws\s+s3|^arn:aws[\w-]*:s3:|(^|\.)s3[\w.-]*\.amazonaws\.com`, s3),
	suggests(`^mongo(sh)?\s|^jdbc:mongodb|\.mongodb\.net\b`, mongodb),
	suggests(`^(jdbc:sqlite:|file:|[a-z]:\\|\.{0,2}/[^=]*$)|data source\s*=[^;]*\.(db|sqlite3?)(;|$)`, sqlite),

	suggests(port(`26379`)+`|`+key(`serviceName`), sentinel),
	suggests(port(`6379|6380`), redis),
	suggests(port(`5432|6432`), postgres),
	suggests(port(`3306`), mysql),
	suggests(port(`2181|2281`), zookeeper),
	suggests(port(`2379`), etcd),
	suggests(port(`6443`), kubernetes),
	suggests(port(`2701[789]`), mongodb),

	suggests(`^[^=;\s]+,\s*\w+\s*=`, redis), // StackExchange.Redis
	suggests(key(`uid|pwd`), mysql),
	suggests(`^[^;]*`+key(`host|hostaddr|dbname|user|sslmode|service`)+`[^;]*$`, postgres),                 // libpq
	suggests(key(`search ?path`)+`|`+key(`host`)+`.*username\s*=|`+key(`username`)+`.*host\s*=`, postgres), // Npgsql
	suggests(key(`server|database|data source|user ?id`), postgres, mysql),
}

// errForm returns an error that gives the forms of the stores, or of all servers if there are none.
func errForm(problem string, stores []store) error {
	if len(stores) == 1 {
		return lockerr.Invalid("%s; use the form %s", problem, stores[0].advice())
	}
	if stores == nil {
		stores = []store{redis, postgres, mysql, zookeeper, etcd, mongodb}
	}
	var forms []string
	for _, s := range stores {
		forms = append(forms, s.form)
	}
	return lockerr.Invalid("%s; use the form %s", problem, strings.Join(forms, " or "))
}

// errNoScheme returns the error for a bare address.
func errNoScheme(address string) error {
	const problem = "the store URL is missing its scheme"
	switch stores := guess(address, addressClues); {
	case len(stores) != 1:
		return lockerr.Invalid(problem + "; for Redis, put redis:// before the address, and for another store postgres://, mysql://, zookeeper://, etcd:// or mongodb://")
	case stores[0] == redis:
		return lockerr.Invalid(problem + "; for Redis, put redis:// before the address")
	default:
		return errForm(problem, stores)
	}
}

var (
	mysqlDSN    = lazyregexp.New(`(^|@|//)(tcp|unix)\(`)
	settingList = lazyregexp.New(`^["']?\w[\w ]*=`)
	assignment  = lazyregexp.New(`^(export )?[\w.-]*=["']?(jdbc:)?[A-Za-z+]+:(/|$)`)
	bareAddress = lazyregexp.New(`^(\S*@)?(localhost|\d+(\.\d+){3}|\[[\w:.%]+\]|[\w.-]+:\d+)([:/?,]|$)`)
)

// CheckScheme returns an error that says what raw looks like, unless it has a scheme.
func CheckScheme(raw string) error {
	scheme, s := cutScheme(raw)
	switch {
	case (scheme == "" || Package(scheme) == "mysqlstore") && mysqlDSN().MatchString(s):
		return errForm("a go-sql-driver DSN is not a store URL", []store{mysql})
	case scheme != "":
		return nil
	case s == "":
		return lockerr.Invalid("the store URL is empty; use a form such as redis://HOST:PORT or sqlite:/DIRECTORY")
	case strings.IndexAny(s, quotes) == 0 && !settingList().MatchString(s):
		return lockerr.Invalid("the store URL is in quotes; remove them")
	case strings.IndexAny(s, "$%{") == 0 && variable().MatchString(s):
		return errVariable("the store URL")
	case assignment().MatchString(s):
		return lockerr.Invalid("the store URL starts with an assignment; remove the text before the scheme")
	}
	switch stores := guess(s, addressClues); {
	case strings.HasPrefix(s, "jdbc:"):
		return errForm("this JDBC URL is not a store URL", stores)
	case settingList().MatchString(s), hasSetting(s), stores != nil && setting().MatchString(s):
		return errForm("a list of settings is not a store URL", stores)
	case bareAddress().MatchString(s):
		return errNoScheme(s)
	case stores != nil:
		return errForm("not a store URL", stores)
	}
	return lockerr.Invalid("not a store URL; use a form such as redis://HOST:PORT or sqlite:/DIRECTORY")
}
