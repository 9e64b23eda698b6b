// Package mongourl parses MongoDB's connection strings, without any lookup in the DNS.
package mongourl

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"unicode/utf8"

	"go.mongodb.org/mongo-driver/v2/mongo/options"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

// The place of the locks, unless the user names another.
const (
	DefaultDatabase   = "holdfast"
	DefaultCollection = "holdfast_locks"
)

const (
	passwordEnv = "HOLDFAST_MONGODB_PASSWORD"
	srvScheme   = "mongodb+srv"
)

// Config is the content of a URL.
type Config struct {
	urlfile.Connection
	URI                  string // for the driver; it lacks the settings in Connection
	Database, Collection string
	Direct               bool     // the client stays with one server
	Weaker               []string // the ignored parameters that would make locks unsafe
}

// Parse checks a URL and reads the files that it names.
func Parse(raw string, getenv func(string) string) (c Config, err error) {
	u, err := storeurl.ParseServer(raw)
	if err != nil {
		return c, err
	}
	if err := checkAuthority(u); err != nil {
		return c, err
	}
	p, err := sortParams(u)
	if err != nil {
		return c, err
	}
	shared := *u
	shared.Params = p.shared
	if slices.Contains(otherMechanisms, p.driver.Get("authmechanism")) {
		if u.Has("password_file") {
			return c, lockerr.Invalid("password_file has no effect with this authMechanism; remove it")
		}
		shared.User, shared.Password, getenv = "", "", func(string) string { return "" }
	}
	var collection storeurl.Param
	if c.Connection, err = urlfile.ParseConnection(&shared, passwordEnv, getenv, map[string]*storeurl.Param{"collection": &collection}); err != nil {
		return c, err
	}
	if c.Collection, err = collection.Literal(); err != nil {
		return c, err
	}
	path := strings.TrimSuffix(strings.TrimPrefix(u.Path, "/"), "/")
	if path != "admin" { // Providers put admin there only because it has the users.
		c.Database = path
	}
	c.Database, c.Collection = cmp.Or(c.Database, DefaultDatabase), cmp.Or(c.Collection, DefaultCollection)
	if err := CheckPlace(c.Database, c.Collection); err != nil {
		return c, err
	}
	if c.Password != nil {
		u.Password = "placeholder"
	}
	c.Weaker, c.Direct = p.weaker, p.driver.Get("directconnection") == "true" || p.driver.Get("connect") == "direct"
	if c.Direct && (u.Scheme == srvScheme || len(u.Hosts) > 1) {
		return c, lockerr.Invalid("a direct connection needs mongodb:// and one host; remove directConnection")
	}
	c.URI, err = driverURI(u, path, p.driver)
	return c, err
}

func checkAuthority(u *storeurl.URL) error {
	switch {
	case u.Scheme != "mongodb" && u.Scheme != srvScheme:
		return lockerr.Invalid("the URL must start with mongodb:// or mongodb+srv://")
	case len(u.Hosts) == 0:
		return storeurl.ErrNoHost
	case u.Scheme == srvScheme && (len(u.Hosts) > 1 || u.Hosts[0].Port != ""):
		return lockerr.Invalid("mongodb+srv:// takes one name without a port; use mongodb:// to list servers")
	case slices.Contains([]string{"<db_username>", "<username>"}, u.User), slices.Contains([]string{"<db_password>", "<password>"}, u.Password):
		return lockerr.Invalid("the user or password is still a placeholder; replace it, including the < and >")
	}
	return nil
}

// driverURI returns the URL that the driver gets, once the driver has checked it.
func driverURI(u *storeurl.URL, path string, params url.Values) (string, error) {
	var hosts []string
	for _, h := range u.Hosts {
		hosts = append(hosts, h.String())
	}
	uri := url.URL{Scheme: u.Scheme, Host: strings.Join(hosts, ","), Path: "/" + path, RawQuery: params.Encode()}
	if u.Password != "" {
		uri.User = url.UserPassword(u.User, u.Password)
	} else if u.User != "" {
		uri.User = url.User(u.User)
	}
	offline := uri // The driver looks up an SRV name while it parses.
	params.Del("srvmaxhosts")
	params.Del("srvservicename")
	offline.Scheme, offline.RawQuery = "mongodb", params.Encode()
	if err := options.Client().ApplyURI(offline.String()).Validate(); err != nil {
		return "", lockerr.Invalid("the MongoDB driver rejects the parameters: %v; check that the user, the auth parameters, replicaSet and loadBalanced fit together", err)
	}
	return uri.String(), nil
}

// CheckPlace returns an error unless locks can be kept in the collection.
func CheckPlace(database, collection string) error {
	switch {
	case slices.Contains([]string{"admin", "config", "local"}, database):
		return lockerr.Invalid("the database %s is MongoDB's own, and is not replicated like the others; name another", database)
	case database == "", len(database) > 63, strings.ContainsAny(database, "/\\. \"$<>\x00"), !utf8.ValidString(database):
		return lockerr.Invalid(`the name of the database must have 1 to 63 bytes, without a space or any of /\."$<>; give the collection separately`)
	case len(database)+len(collection) > 254, strings.ContainsAny(collection, "$\x00"), !utf8.ValidString(collection),
		strings.HasPrefix(collection, "system."), strings.HasPrefix(collection, "."):
		return lockerr.Invalid(`the name of the collection is too long, contains $, or starts with "system." or a dot; choose another`)
	}
	return nil
}
