package zkstore

import (
	"cmp"
	"crypto/tls"
	"math"
	"math/rand/v2"
	"os"
	"path"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/engine"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
)

const (
	defaultPort           = "2181"
	defaultPath           = "/holdfast"
	defaultSessionTimeout = 30 * time.Second
	minSessionTimeout     = 100 * time.Millisecond
	passwordEnv           = "HOLDFAST_ZOOKEEPER_PASSWORD"
)

// Options configures a Store. A nil *Options selects the defaults.
type Options struct {
	// Path is the node whose children are the locks. The default is "/holdfast". It is
	// created on first use, and the nodes below it get its ACL.
	Path string

	// SessionTimeout is how long the locks of a crashed client stay held. The default
	// is 30 s. The servers change a value that is outside their limits, which
	// Client.Diagnose reports.
	SessionTimeout time.Duration

	// User and Password are the credentials for digest authentication.
	User, Password string

	// TLS, if not nil, enables TLS.
	TLS *tls.Config

	// Client configures the client that New returns.
	Client holdfast.Options
}

// config holds the settings of a Store, from a URL or from Options.
type config struct {
	servers        []string // in random order, to spread clients over the ensemble
	root           string
	sessionTimeout time.Duration // as requested
	user           string
	password       *urlfile.Password
	tls            func() *tls.Config // nil without TLS
	client         holdfast.Options
	maxUnused      time.Duration // see endUnusedSession; 0 if the session stays until Close
}

func (c *config) timeout() time.Duration { return cmp.Or(c.client.Timeout, engine.DefaultTimeout) }

func newConfig(servers []string, o *Options) (config, error) {
	c := config{
		root: o.Path, sessionTimeout: o.SessionTimeout, client: o.Client,
		user: o.User, password: urlfile.ExactPassword(o.Password),
	}
	if o.TLS != nil {
		c.tls = o.TLS.Clone().Clone
	}
	hosts, err := storeurl.ParseHosts(strings.Join(servers, ","))
	if err != nil || len(hosts) == 0 {
		return c, lockerr.Invalid("the list of servers is empty or malformed; give each as HOST or HOST:PORT")
	}
	return c.complete(hosts)
}

func parseURL(raw string, client holdfast.Options) (config, error) {
	u, err := storeurl.ParseServer(raw)
	switch {
	case err != nil:
		return config{}, err
	case u.Scheme != "zookeeper" && u.Scheme != "zk":
		return config{}, lockerr.Invalid("the URL is not a ZooKeeper URL; start it with zookeeper://")
	case len(u.Hosts) == 0:
		return config{}, storeurl.ErrNoHost
	}
	var session storeurl.Param
	conn, err := urlfile.ParseConnection(u, passwordEnv, os.Getenv, map[string]*storeurl.Param{"session_timeout": &session})
	if err != nil {
		return config{}, err
	}
	c := config{root: strings.TrimSuffix(u.Path, "/"), user: u.User, password: conn.Password, client: client}
	c.client.Timeout = cmp.Or(client.Timeout, conn.Timeout)
	if conn.TLS != nil {
		c.tls = conn.TLS.Config
	}
	if c.sessionTimeout, err = session.Timeout(); err != nil {
		return c, err
	}
	return c.complete(u.Hosts)
}

// complete applies the defaults and validates the result.
func (c config) complete(hosts []storeurl.Host) (config, error) {
	for _, i := range rand.Perm(len(hosts)) {
		c.servers = append(c.servers, hosts[i].Addr(defaultPort))
	}
	c.root = cmp.Or(c.root, defaultPath)
	// A short TTL must not shorten the session, which also limits the locks with a TTL of their own.
	c.sessionTimeout = cmp.Or(c.sessionTimeout, max(c.client.TTL, defaultSessionTimeout))
	c.sessionTimeout = min(c.sessionTimeout, math.MaxInt32*time.Millisecond)
	switch {
	case !path.IsAbs(c.root) || path.Clean(c.root) != c.root || strings.ContainsFunc(c.root, isForbidden):
		return c, lockerr.Invalid("the path is not a valid ZooKeeper path; use one such as /locks/orders")
	case c.sessionTimeout < minSessionTimeout:
		return c, lockerr.Invalid("the session timeout is too short; use at least %v", minSessionTimeout)
	case (c.user == "") != (c.password == nil):
		return c, lockerr.Invalid("digest authentication needs a user and a password; give both")
	case strings.Contains(c.user, ":"):
		return c, lockerr.Invalid("the user has a colon; give the user and the password separately")
	}
	return c, nil
}
