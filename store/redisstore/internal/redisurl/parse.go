package redisurl

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/internal/lazyregexp"
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// Parse parses a URL and reads the files and environment variables that it refers to.
func Parse(rawURL string, getenv func(string) string) (Config, error) {
	if err := storeurl.CheckScheme(rawURL); err != nil {
		return Config{}, err
	}
	i := slices.IndexFunc(schemes, func(s scheme) bool { return s.name == storeurl.Scheme(rawURL) })
	if i < 0 {
		return Config{}, lockerr.Invalid("Redis URL must start with redis://, redis+unix://, redis+sentinel://, redis+cluster:// or redlock:// (rediss or redlocks for TLS)")
	}
	u, err := storeurl.ParseServer(rawURL)
	if err != nil {
		return Config{}, err
	}
	p := parser{Redis: &redis.Options{Network: "tcp"}, scheme: schemes[i], url: u, getenv: getenv, defaultPort: "6379"}
	if p.scheme.topology == topologySentinel {
		p.defaultPort = "26379"
	}
	p.serverParams = credentialParams{user: u.User, password: u.Password}
	p.inferTopology()
	for _, step := range []func() error{p.parseHosts, p.parseParams, p.parsePath, p.resolveCredentials, p.setDialer} {
		if err := step(); err != nil {
			return Config{}, err
		}
	}
	p.Redis.Addr = p.Addrs[0]
	return p.Config, nil
}

// A parser holds the state of one call of Parse.
type parser struct {
	Config
	url         *storeurl.URL
	getenv      func(string) string
	defaultPort string

	hasDB                        bool
	dialTimeout                  time.Duration
	serverParams, sentinelParams credentialParams
	tls                          urlfile.TLSParams
	minTLSVersion                uint16
}

func (p *parser) parseHosts() error {
	switch n, socket := len(p.url.Hosts), p.scheme.topology == topologySocket; {
	case socket && n > 0:
		return lockerr.Invalid("the URL of a socket must not have a host; put the socket's absolute path after redis+unix://")
	case !socket && n == 0:
		return storeurl.ErrNoHost
	case p.scheme.topology == topologyServer && n > 1:
		return lockerr.Invalid("the URL has several hosts, but its scheme is not that of a cluster, sentinels or a quorum; specify one host")
	}
	p.addHosts(p.url.Hosts)
	return nil
}

func (p *parser) addHosts(hosts []storeurl.Host) {
	for _, h := range hosts {
		p.Addrs = append(p.Addrs, h.Addr(p.defaultPort))
	}
}

var masterName = lazyregexp.New(`^[\w.-]+$`)

// parsePath parses /DATABASE, /MASTER/DATABASE or the path of a socket.
func (p *parser) parsePath() error {
	rest := strings.TrimPrefix(p.url.Path, "/")
	switch p.scheme.topology {
	case topologySocket:
		if rest == "" || strings.ContainsRune(rest, 0) {
			return lockerr.Invalid("the URL has no valid socket path; use redis+unix:///path/to/socket")
		}
		p.Redis.Network, p.Addrs = "unix", []string{p.url.Path}
		return nil
	case topologySentinel:
		if p.Master == "" {
			p.Master, rest, _ = strings.Cut(rest, "/")
		} else if strings.Trim(rest, "0123456789/") != "" {
			return lockerr.Invalid("the URL names a master in both the path and master_name; put the other clients' master in master_name alone")
		}
		if !masterName().MatchString(p.Master) {
			return lockerr.Invalid("the URL has no valid master name; use %s://HOST,HOST,HOST/MASTER, with the name that follows \"sentinel monitor\" in the sentinels' configuration", p.scheme.name)
		}
	}
	if rest == "" {
		return nil
	}
	return p.setDB(strings.TrimSuffix(rest, "/"))
}

// setDB parses a database number. Only the server knows the upper limit.
func (p *parser) setDB(s string) error {
	n, err := strconv.ParseUint(usertext.Clean(s), 10, 31)
	switch {
	case err != nil:
		return lockerr.Invalid("the database is not a number from 0 up; use a number, as in redis://HOST/1")
	case p.hasDB && int(n) != p.Redis.DB:
		return lockerr.Invalid("the path and parameter db select different databases; give the database once")
	case n != 0 && p.scheme.topology == topologyCluster:
		return lockerr.Invalid("Holdfast does not support databases other than 0 in a cluster; use the parameter prefix to separate locks")
	}
	p.Redis.DB, p.hasDB = int(n), true
	return nil
}
