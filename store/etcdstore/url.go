package etcdstore

import (
	"maps"
	"slices"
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
	if err := u.CheckRepeats(); err != nil {
		return c, err
	}
	for _, h := range u.Hosts {
		c.Addrs = append(c.Addrs, h.Addr("2379"))
	}
	var prefix, timeout, passwordFile, useTLS storeurl.Param
	var tls urlfile.TLSParams
	known := map[string]*storeurl.Param{
		"prefix": &prefix, "timeout": &timeout, "password_file": &passwordFile, "tls": &useTLS,
		"tls_ca": &tls.CA, "tls_cert": &tls.Cert, "tls_key": &tls.Key,
		"tls_server_name": &tls.ServerName, "tls_insecure": &tls.Insecure,
	}
	for _, p := range u.Params {
		switch {
		case known[p.Name] == nil:
			return c, p.Unknown(slices.Sorted(maps.Keys(known))...)
		case p.Value == "":
			return c, lockerr.Invalid("parameter %s is empty; is a variable unset?", p.Name)
		}
		*known[p.Name] = p
	}
	if timeout.Value != "" {
		if c.timeout, err = timeout.Duration(); err != nil {
			return c, err
		}
		if c.timeout <= 0 {
			return c, lockerr.Invalid("parameter timeout must be positive")
		}
	}
	if c.prefix, err = parsePrefix(u.Path, prefix); err != nil {
		return c, err
	}
	if c.TLS, err = parseTLS(useTLS, tls); err != nil {
		return c, err
	}
	c.User = u.User
	c.Password, err = parsePassword(u, passwordFile, getenv(passwordEnv))
	return c, err
}

// parsePrefix ignores a final slash in the path, so that it does not select other locks.
func parsePrefix(path string, prefix storeurl.Param) (string, error) {
	switch {
	case path == "" || path == "/":
		return prefix.Literal()
	case prefix.Value != "":
		return "", lockerr.Invalid("the URL has both a path and the parameter prefix; remove one")
	case strings.Contains(path, "//"):
		return "", lockerr.Invalid("the path contains //; is a variable unset?")
	}
	return strings.TrimSuffix(path, "/") + "/", nil
}

func parseTLS(use storeurl.Param, p urlfile.TLSParams) (*urlfile.TLS, error) {
	if use.Value != "" {
		if on, err := use.Bool(); err != nil {
			return nil, err
		} else if on {
			return urlfile.OpenTLS(p)
		}
	}
	if p != (urlfile.TLSParams{}) {
		return nil, lockerr.Invalid("the tls_ parameters have no effect without TLS; set tls=true")
	}
	return nil, nil
}

func parsePassword(u *storeurl.URL, file storeurl.Param, env string) (*urlfile.Password, error) {
	fromEnv := urlfile.EnvPassword(env)
	switch {
	case u.User == "" && (u.Password != "" || file.Value != ""):
		return nil, lockerr.Invalid("a password is set without a user; put the user before the hosts")
	case u.User == "" && fromEnv != nil:
		return nil, lockerr.Invalid("%s is set without a user; put the user before the hosts", passwordEnv)
	case u.User == "":
		return nil, nil
	case u.Password != "" && file.Value != "":
		return nil, lockerr.Invalid("the URL has both a password and password_file; remove the password")
	case u.Password != "":
		return urlfile.ExactPassword(u.Password), nil
	case file.Value != "":
		return urlfile.OpenPassword(file)
	case fromEnv == nil:
		return nil, lockerr.Invalid("a user is set without a password; set %s or password_file", passwordEnv)
	}
	return fromEnv, nil
}
