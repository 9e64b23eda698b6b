package storeurl

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// packages maps the schemes of this module's stores to the packages that register them.
var packages = map[string]string{
	"etcd":            "etcdstore",
	"memory":          "memstore",
	"mysql":           "mysqlstore",
	"postgres":        "postgresstore",
	"postgresql":      "postgresstore",
	"redis":           "redisstore",
	"redis+cluster":   "redisstore",
	"redis+sentinel":  "redisstore",
	"redis+unix":      "redisstore",
	"rediss":          "redisstore",
	"rediss+cluster":  "redisstore",
	"rediss+sentinel": "redisstore",
	"redlock":         "redisstore",
	"redlocks":        "redisstore",
	"sqlite":          "sqlitestore",
	"zk":              "zkstore",
	"zookeeper":       "zkstore",
}

// aliases are not registered, so a program remains free to register them for its own store.
var aliases = map[string]string{
	"mariadb":             "mysql",
	"mysql+mysqldb":       "mysql",
	"mysql+pymysql":       "mysql",
	"mysql2":              "mysql",
	"postgis":             "postgres",
	"postgresql+asyncpg":  "postgres",
	"postgresql+psycopg":  "postgres",
	"postgresql+psycopg2": "postgres",
	"unix":                "redis+unix",
	"valkey":              "redis",
	"valkey+cluster":      "redis+cluster",
	"valkey+sentinel":     "redis+sentinel",
	"valkey+unix":         "redis+unix",
	"valkeys":             "rediss",
	"valkeys+cluster":     "rediss+cluster",
	"valkeys+sentinel":    "rediss+sentinel",
}

// Package returns the name of this module's package for a scheme, or "".
func Package(scheme string) string { return packages[cmp.Or(aliases[scheme], scheme)] }

var schemeSyntax = regexp.MustCompile(`^[a-z][a-z0-9+.-]*$`)

// cutScheme returns the lower-case scheme and the text after its colon. An unknown word
// counts as a scheme only before "://", because it could be a host, user or password.
func cutScheme(raw string) (scheme, rest string) {
	scheme, rest, found := strings.Cut(usertext.Clean(raw), ":")
	scheme = strings.ToLower(scheme)
	if !found || Package(scheme) == "" && !(schemeSyntax.MatchString(scheme) && strings.HasPrefix(rest, "//")) {
		return "", usertext.Clean(raw)
	}
	return scheme, rest
}

// Scheme returns the scheme of a URL in lower case and with an alias resolved. It
// returns "" if raw has none.
func Scheme(raw string) string {
	scheme, _ := cutScheme(raw)
	return cmp.Or(aliases[scheme], scheme)
}

// IsStoreURL reports whether s starts like the URL of one of this module's stores, and
// unlike a lock name such as "redis:cleanup".
func IsStoreURL(s string) bool {
	scheme, rest := cutScheme(strings.TrimLeft(usertext.Clean(s), quotes))
	return Package(scheme) != "" && strings.HasPrefix(rest, "/")
}

var (
	errNoScheme = lockerr.Invalid("the store URL is missing its scheme; for Redis, put redis:// before the address")

	mysqlDSN     = regexp.MustCompile(`(^|@|//)(tcp|unix)\(`)
	libpqSetting = regexp.MustCompile(`(^|\s)(dbname|sslmode|user)=`)
	assignment   = regexp.MustCompile(`^(export )?[\w-]*=["']?[A-Za-z+]+:(/|$)`)
	bareAddress  = regexp.MustCompile(`^(\S*@)?(localhost|\d+(\.\d+){3}|\[[\w:.%]+\]|[\w.-]+:\d+)([:/?,]|$)`)
)

// CheckScheme returns an error that says what raw looks like, unless it has a scheme.
func CheckScheme(raw string) error {
	scheme, s := cutScheme(raw)
	switch {
	case (scheme == "" || Package(scheme) == "mysqlstore") && mysqlDSN.MatchString(s):
		return lockerr.Invalid("a go-sql-driver DSN is not a store URL; use the form mysql://USER:PASSWORD@HOST:PORT/DATABASE")
	case scheme != "":
		return nil
	case strings.HasPrefix(s, "jdbc:"):
		return lockerr.Invalid("the store URL starts with jdbc:; remove that prefix")
	case libpqSetting.MatchString(s):
		return lockerr.Invalid("a list of settings is not a store URL; use the form postgres://USER:PASSWORD@HOST:PORT/DATABASE")
	case s == "":
		return lockerr.Invalid("the store URL is empty; use a form such as redis://HOST:PORT or sqlite:/DIRECTORY")
	case strings.IndexAny(s, quotes) == 0:
		return lockerr.Invalid("the store URL is in quotes; remove them")
	case strings.IndexAny(s, "$%{") == 0 && variable.MatchString(s):
		return errVariable("the store URL")
	case assignment.MatchString(s):
		return lockerr.Invalid("the store URL starts with an assignment; remove the text before the scheme")
	case hasSetting(s):
		return lockerr.Invalid("a list of settings is not a store URL; use the form redis://USER:PASSWORD@HOST:PORT")
	case bareAddress.MatchString(s):
		return errNoScheme
	}
	return lockerr.Invalid("not a store URL; use a form such as redis://HOST:PORT or sqlite:/DIRECTORY")
}
