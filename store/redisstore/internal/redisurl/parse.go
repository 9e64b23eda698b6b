package redisurl

import (
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"
	"unicode"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/dial"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// Parse parses a URL and reads the files and environment variables that it refers to. It
// avoids url.Parse, whose errors quote the whole URL, including the password.
func Parse(rawURL string, getenv func(string) string) (Config, error) {
	p := parser{Config: Config{Redis: &redis.Options{Network: "tcp"}}}
	scheme, rest, found := strings.Cut(rawURL, "://")
	var known bool
	if p.scheme, known = lookupScheme(scheme); !found || !known {
		return Config{}, rediserr.Invalid("Redis URL must start with redis://, redis+unix://, redis+sentinel://, redis+cluster:// or redlock:// (rediss or redlocks for TLS)")
	}
	if strings.Contains(rest, "#") {
		return Config{}, rediserr.Invalid("%s URL contains #; escape it as %%23, even in a password", scheme)
	}
	rest, query, hasQuery := strings.Cut(rest, "?")
	authority, path := rest, ""
	if i := strings.IndexByte(rest, '/'); i >= 0 {
		authority, path = rest[:i], rest[i:]
	}
	if strings.Count(authority, "@") > 1 || strings.Contains(path+query, "@") {
		return Config{}, rediserr.Invalid("%s URL has an unexpected @; escape it as %%40, and in a password escape # as %%23, %% as %%25, / as %%2F and ? as %%3F", scheme)
	}
	if err := p.parseAuthority(authority); err != nil {
		return Config{}, err
	}
	if err := p.parsePath(path); err != nil {
		return Config{}, err
	}
	if hasQuery {
		if err := p.parseQuery(query); err != nil {
			return Config{}, err
		}
	}
	return p.finish(getenv)
}

// A parser holds the state of one call of Parse.
type parser struct {
	Config
	hosts                []string // Addrs without the ports
	passwordFile         string
	sentinelPasswordFile string
	tls                  tlsParams
}

// parseAuthority parses user:password@host:port.
func (p *parser) parseAuthority(s string) error {
	credentials, address, ok := strings.Cut(s, "@")
	if !ok {
		credentials, address = "", s
	}
	user, password, _ := strings.Cut(credentials, ":")
	var err1, err2 error
	p.Redis.Username, err1 = url.PathUnescape(user)
	p.Redis.Password, err2 = url.PathUnescape(password)
	if err1 != nil || err2 != nil {
		return rediserr.Invalid("%s URL has an invalid escape in the user or password; escape %% as %%25", p.scheme.name)
	}
	if p.scheme.topology == topologySocket {
		if address != "" {
			return rediserr.Invalid("redis+unix URL must not have a host; put the socket's absolute path after redis+unix://")
		}
		return nil
	}
	addresses := []string{address}
	if p.scheme.topology == topologySentinel || p.scheme.topology == topologyCluster || p.scheme.topology == topologyQuorum {
		addresses = strings.Split(address, ",")
	}
	for _, a := range addresses {
		if err := p.parseAddress(a); err != nil {
			return err
		}
	}
	p.Redis.Addr = p.Addrs[0]
	return nil
}

// parseAddress parses host:port. Its errors never quote s, which is a password if the
// user forgot the @host.
func (p *parser) parseAddress(s string) error {
	host, port := s, "6379"
	if p.scheme.topology == topologySentinel {
		port = "26379"
	}
	if i := strings.LastIndexByte(s, ':'); i > strings.LastIndexByte(s, ']') {
		host, port = s[:i], s[i+1:]
	}
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n == 0 {
		return rediserr.Invalid("%s URL has a port that is not a number from 1 to 65535; use %s://:PASSWORD@HOST:PORT", p.scheme.name, p.scheme.name)
	}
	if inner, ok := strings.CutPrefix(host, "["); ok {
		inner, closed := strings.CutSuffix(inner, "]")
		inner = strings.Replace(inner, "%25", "%", 1) // a zone, as in fe80::1%eth0
		if ip, err := netip.ParseAddr(inner); err != nil || !closed || !ip.Is6() {
			return rediserr.Invalid("%s URL has an invalid IPv6 address; use the form [::1]", p.scheme.name)
		}
		host = inner
	} else if strings.Contains(host, ":") && !strings.Contains(host, ",") { // the next case reports a list of hosts
		return rediserr.Invalid("%s URL has several colons before its port; put an IPv6 address in brackets, or escape a colon in a password as %%3A", p.scheme.name)
	} else if strings.ContainsFunc(host, invalidHostRune) {
		return rediserr.Invalid("%s URL has an invalid character in the host; %s, with @ after any password", p.scheme.name, p.scheme.topology.hostsHint())
	}
	if host == "" { // defaulting to localhost would not exclude other machines
		return rediserr.Invalid("%s URL has no host; is a variable unset?", p.scheme.name)
	}
	p.hosts = append(p.hosts, host)
	p.Addrs = append(p.Addrs, net.JoinHostPort(host, port))
	return nil
}

// hostsHint tells the user how many hosts a URL may have.
func (t topology) hostsHint() string {
	if t == topologyServer {
		return "specify one host"
	}
	return "separate hosts with commas"
}

func invalidHostRune(c rune) bool {
	return c > unicode.MaxASCII || !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("-._", c)
}

// parsePath parses /db, /master/db or the path of a socket.
func (p *parser) parsePath(s string) error {
	switch {
	case p.scheme.topology == topologySocket:
		return p.parseSocket(s)
	case p.scheme.topology == topologySentinel:
		master, db, more := strings.Cut(strings.TrimPrefix(s, "/"), "/")
		if err := p.parseMaster(master); err != nil || !more || db == "" {
			return err
		}
		return p.parseDB(db)
	case s == "" || s == "/":
		return nil
	case p.scheme.topology == topologyCluster:
		return rediserr.Invalid("%s URL has a path, but a Redis Cluster has no databases; remove the path", p.scheme.name)
	}
	return p.parseDB(s[1:])
}

func (p *parser) parseMaster(s string) error {
	if s == "" || strings.ContainsFunc(s, invalidHostRune) {
		return rediserr.Invalid("%s URL has no valid master name; use %s://HOST,HOST,HOST/MASTER, with the name that follows \"sentinel monitor\" in the sentinels' configuration", p.scheme.name, p.scheme.name)
	}
	p.Master = s
	return nil
}

func (p *parser) parseSocket(s string) error {
	path, err := url.PathUnescape(s)
	if err != nil || path == "" || path == "/" || strings.ContainsRune(path, 0) {
		return rediserr.Invalid("redis+unix URL has no valid socket path; use redis+unix:///path/to/socket, with %% escaped as %%25")
	}
	p.Redis.Network, p.Redis.Addr, p.Addrs = "unix", path, []string{path}
	return nil
}

// parseDB parses a database number. Only the server knows the upper limit.
func (p *parser) parseDB(s string) error {
	n, err := strconv.ParseUint(s, 10, 31)
	if err != nil {
		return rediserr.Invalid("database %q is not a number from 0 up; use the form redis://HOST/1 or redis+unix:///path?db=1", s)
	}
	p.Redis.DB = int(n)
	return nil
}

// finish loads the credentials and the TLS configuration.
func (p *parser) finish(getenv func(string) string) (Config, error) {
	if err := p.resolveCredentials(getenv); err != nil {
		return Config{}, err
	}
	if p.scheme.tls {
		host := "" // with several hosts, the dialer sets the name
		if p.scheme.topology == topologyServer {
			host = p.hosts[0]
		}
		var err error
		if p.Redis.TLSConfig, err = p.tls.config(host); err != nil {
			return Config{}, err
		}
		p.Redis.Dialer = dial.TLSDialer(p.Redis.TLSConfig)
	}
	return p.Config, nil
}
