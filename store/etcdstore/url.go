package etcdstore

import (
	"strings"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/store/etcdstore/internal/rpc"
)

const passwordEnv = "HOLDFAST_ETCD_PASSWORD"

// config is the content of a URL.
type config struct {
	rpc.Config
	prefix  string
	timeout time.Duration
}

func parseURL(raw string, getenv func(string) string) (c config, err error) {
	u, err := storeurl.ParseServer(raw)
	switch {
	case err != nil:
		return c, err
	case u.Scheme != "etcd":
		return c, lockerr.Invalid("the URL must start with etcd://")
	case len(u.Hosts) == 0:
		return c, storeurl.ErrNoHost
	}
	for _, h := range u.Hosts {
		c.Addrs = append(c.Addrs, h.Addr("2379"))
	}
	var prefix storeurl.Param
	conn, err := urlfile.ParseConnection(u, passwordEnv, getenv, map[string]*storeurl.Param{"prefix": &prefix})
	if err != nil {
		return c, err
	}
	c.User, c.Password, c.TLS, c.timeout = u.User, conn.Password, conn.TLS, conn.Timeout
	c.prefix, err = parsePrefix(u.Path, prefix)
	return c, err
}

// parsePrefix ignores a final slash in the path, so that it does not select other locks.
func parsePrefix(path string, prefix storeurl.Param) (string, error) {
	switch {
	case path == "" || path == "/":
		return prefix.Literal()
	case prefix.Value != "":
		return "", lockerr.Invalid("the URL has both a path and the parameter prefix; keep the one that the other clients use")
	case strings.Contains(path, "//"):
		return "", lockerr.Invalid("the path contains //; is a variable unset?")
	}
	return strings.TrimSuffix(path, "/") + "/", nil
}
