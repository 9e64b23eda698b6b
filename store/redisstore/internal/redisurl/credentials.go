package redisurl

import (
	"os"
	"strings"

	"github.com/holdfast-go/holdfast/store/redisstore/internal/rediserr"
)

// These environment variables keep credentials out of URLs. The password applies if the
// URL has none. The user applies if the URL has neither a user nor a password.
const (
	userEnv             = "HOLDFAST_REDIS_USER"
	passwordEnv         = "HOLDFAST_REDIS_PASSWORD"
	sentinelUserEnv     = "HOLDFAST_SENTINEL_USER"
	sentinelPasswordEnv = "HOLDFAST_SENTINEL_PASSWORD"
)

type credentials struct{ user, password string }

// resolveCredentials completes the credentials of the servers and the sentinels.
func (p *parser) resolveCredentials(getenv func(string) string) error {
	server, err := credentials{p.Redis.Username, p.Redis.Password}.resolve(p.passwordFile, "password_file", userEnv, passwordEnv, getenv)
	if err != nil {
		return err
	}
	p.Redis.Username, p.Redis.Password = server.user, server.password
	if p.scheme.topology == topologySentinel {
		p.sentinel, err = p.sentinel.resolve(p.sentinelPasswordFile, "sentinel_password_file", sentinelUserEnv, sentinelPasswordEnv, getenv)
	}
	return err
}

// resolve fills in c from a password file or the environment. parameter is the name of
// the URL parameter that specified file.
func (c credentials) resolve(file, parameter, userEnv, passwordEnv string, getenv func(string) string) (credentials, error) {
	if file != "" {
		if c.password != "" {
			return c, rediserr.Invalid("the URL has both a password and %s %q; remove one of them", parameter, file)
		}
		b, err := os.ReadFile(file)
		if err != nil {
			return c, rediserr.Invalid("%s: %w; specify a readable file", parameter, err)
		}
		if c.password = strings.TrimRight(string(b), "\r\n"); c.password == "" {
			return c, rediserr.Invalid("%s %q is empty; put the password in it", parameter, file)
		}
	}
	if c.user == "" && c.password == "" {
		c.user = getenv(userEnv)
	}
	if c.password == "" {
		c.password = getenv(passwordEnv)
	}
	if c.user != "" && c.password == "" {
		return c, rediserr.Invalid("a user is set without a password; set %s or the parameter %s (a password without a user is written redis://:PASSWORD@HOST)", passwordEnv, parameter)
	}
	return c, nil
}
