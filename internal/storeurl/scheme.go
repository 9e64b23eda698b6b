package storeurl

import (
	"cmp"
	"regexp"
	"strings"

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
	"mariadb":          "mysql",
	"mysql2":           "mysql",
	"trilogy":          "mysql",
	"pgsql":            "postgres",
	"pgx":              "postgres",
	"pgx5":             "postgres",
	"postgis":          "postgres",
	"unix":             "redis+unix",
	"valkey":           "redis",
	"valkey+cluster":   "redis+cluster",
	"valkey+sentinel":  "redis+sentinel",
	"valkey+unix":      "redis+unix",
	"valkeys":          "rediss",
	"valkeys+cluster":  "rediss+cluster",
	"valkeys+sentinel": "rediss+sentinel",
}

// withDriver matches SQLAlchemy's DIALECT+DRIVER. A suffix that asks for another way to
// connect is not a driver.
var (
	withDriver = regexp.MustCompile(`^(?:(postgres)(?:ql)?|(mysql|mariadb))\+\w+$`)
	transport  = regexp.MustCompile(`\+(ssl|tls|ssh|srv|unix|socket)$`)
)

// resolve returns the registered scheme for an alias, and any other scheme as it is.
func resolve(scheme string) string {
	if m := withDriver.FindStringSubmatch(scheme); m != nil && !transport.MatchString(scheme) {
		scheme = m[1] + m[2]
	}
	return cmp.Or(aliases[scheme], scheme)
}

// Package returns the name of this module's package for a scheme, or "".
func Package(scheme string) string { return packages[resolve(scheme)] }

func isSQLServer(scheme string) bool {
	return Package(scheme) == "postgresstore" || Package(scheme) == "mysqlstore"
}

var schemeSyntax = regexp.MustCompile(`^[a-z][a-z0-9+.-]*$`)

// cutScheme returns the lower-case scheme and the text after its colon. An unknown word
// counts as a scheme only before "://", because it could be a host, user or password.
func cutScheme(raw string) (scheme, rest string) {
	raw = usertext.Clean(raw)
	scheme, rest, found := strings.Cut(raw, ":")
	scheme = strings.ToLower(scheme)
	if inner, after, _ := strings.Cut(rest, ":"); (scheme == "jdbc" || scheme == "r2dbc") && isSQLServer(strings.ToLower(inner)) {
		return strings.ToLower(inner), after
	}
	if !found || Package(scheme) == "" && !(schemeSyntax.MatchString(scheme) && strings.HasPrefix(rest, "//")) {
		return "", raw
	}
	return scheme, rest
}

// Cut returns the [Scheme] of a URL and the text after its colon.
func Cut(raw string) (scheme, rest string) {
	scheme, rest = cutScheme(raw)
	return resolve(scheme), rest
}

// Scheme returns the scheme of a URL in lower case, without a prefix such as jdbc: and
// with an alias resolved. It returns "" if raw has none.
func Scheme(raw string) string {
	scheme, _ := Cut(raw)
	return scheme
}

// IsStoreURL reports whether s starts like the URL of one of this module's stores, and
// unlike a lock name such as "redis:cleanup".
func IsStoreURL(s string) bool {
	scheme, rest := cutScheme(strings.TrimLeft(usertext.Clean(s), quotes))
	return Package(scheme) != "" && strings.HasPrefix(rest, "/")
}
