package postgresstore

import (
	"slices"
	"strings"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// equivalents says what replaces a parameter that has no effect here, but should have one.
var equivalents = map[string]string{
	"tls": "sslmode", "sslaccept": "sslmode", "sslfactory": "sslmode", "sslhostnameverifier": "sslmode",
	"loginTimeout": "connect_timeout", "socketTimeout": "timeout with a unit, as in timeout=5s", "command_timeout": "timeout with a unit, as in timeout=5s",
}

// javaName matches the parameters of JDBC and R2DBC. The server ignores case, but only
// serverWords among its settings have two words and no underscore.
var (
	javaName    = lazyregexp.New(`^[a-z]+[A-Z][A-Za-z]*$`)
	serverWords = []string{"timezone", "datestyle", "intervalstyle"}
	translated  = []string{"connectTimeout", "currentSchema"}
)

// checkParam rejects what would otherwise be left to the server, which reports only one
// mistake at a time, and slips in those parameters of libpq that select the locks.
func checkParam(p storeurl.Param) error {
	switch name := p.Name; {
	case name == "dbname", name == "database":
		_, err := p.Literal()
		return err
	case name == "host", name == "options", name == "search_path", name == "currentSchema":
		return p.CheckList()
	case name == "ssl" && sslMode(p.Value) == "":
		return lockerr.Invalid("parameter ssl is neither true nor false nor a mode; use sslmode")
	case unsupported[name].remedy != "": // One error lists all the changes that a URL needs.
		return settings{name: p}.checkSupported()
	case equivalents[name] != "":
		return lockerr.Invalid("parameter %s is not supported; use %s", name, equivalents[name])
	case javaName().MatchString(name) && !slices.Contains(slices.Concat(tuningParams, translated), name) && !slices.Contains(serverWords, strings.ToLower(name)):
		return p.Unknown("sslmode", "sslrootcert", "sslcert", "sslkey", "application_name", "search_path", "dbname", "schema", "table", "timeout")
	}
	return nil
}

// turnsSSLOn reports whether p is ssl=true, which names no mode.
func turnsSSLOn(p storeurl.Param) bool {
	return p.Name == "ssl" && (strings.EqualFold(p.Value, "true") || p.Value == "1")
}

// requiresTLS reports whether u has an sslmode that accepts no connection without TLS.
func requiresTLS(u *storeurl.URL) bool {
	return slices.ContainsFunc(u.Params, func(p storeurl.Param) bool {
		return p.Name == "sslmode" && slices.Contains([]string{"require", "no-verify", "verify-ca", "verify-full"}, p.Value)
	})
}

// sslMode returns the sslmode for a value of ssl in JDBC, node-postgres or asyncpg, or "".
func sslMode(value string) string {
	switch value = strings.ToLower(value); value {
	case "false", "0":
		return "disable"
	case "true", "1":
		return "verify-full"
	case "no-verify":
		return "require"
	case "disable", "allow", "prefer", "require", "verify-ca", "verify-full":
		return value
	}
	return ""
}
