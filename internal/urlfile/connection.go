package urlfile

import (
	"maps"
	"slices"
	"time"

	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
)

// A Connection has the settings that the URLs of ZooKeeper and etcd have in common.
type Connection struct {
	Timeout  time.Duration // 0 if the URL sets none
	Password *Password     // nil without a user
	TLS      *TLS          // nil without TLS
}

// ParseConnection reads the common parameters of u and the variable passwordEnv. It stores
// the store's other parameters through own, and rejects all the rest.
func ParseConnection(u *storeurl.URL, passwordEnv string, getenv func(string) string, own map[string]*storeurl.Param) (c Connection, err error) {
	if err := u.CheckRepeats(); err != nil {
		return c, err
	}
	var timeout, passwordFile, useTLS storeurl.Param
	var tls TLSParams
	known := map[string]*storeurl.Param{"timeout": &timeout, "password_file": &passwordFile, "tls": &useTLS}
	maps.Copy(known, tls.ByName())
	maps.Copy(known, own)
	err = u.EachParam(func(p storeurl.Param) error {
		switch {
		case p.Name == "user", p.Name == "username", p.Name == "password":
			return lockerr.Invalid("parameter %s belongs to another client; put USER:PASSWORD@ before the hosts", p.Name)
		case known[p.Name] == nil:
			return p.Unknown(slices.Sorted(maps.Keys(known))...)
		case p.Value == "":
			return lockerr.Invalid("parameter %s is empty; is a variable unset?", p.Name)
		}
		*known[p.Name] = p
		return nil
	})
	if err != nil {
		return c, err
	}
	if c.Timeout, err = timeout.Timeout(); err != nil {
		return c, err
	}
	if c.TLS, err = parseTLS(useTLS, tls); err != nil {
		return c, err
	}
	c.Password, err = parsePassword(u, passwordFile, passwordEnv, getenv(passwordEnv))
	return c, err
}

func parseTLS(use storeurl.Param, p TLSParams) (*TLS, error) {
	if use.Value != "" {
		if on, err := use.Bool(); err != nil {
			return nil, err
		} else if on {
			return OpenTLS(p)
		}
	}
	if p != (TLSParams{}) {
		return nil, lockerr.Invalid("the tls_ parameters have no effect without TLS; set tls=true")
	}
	return nil, nil
}

func parsePassword(u *storeurl.URL, file storeurl.Param, passwordEnv, env string) (*Password, error) {
	fromEnv := EnvPassword(env)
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
		return ExactPassword(u.Password), nil
	case file.Value != "":
		return OpenPassword(file)
	case fromEnv == nil:
		return nil, lockerr.Invalid("a user is set without a password; set %s or password_file", passwordEnv)
	}
	return fromEnv, nil
}
