package redisurl

import (
	"github.com/holdfast-go/holdfast/internal/lockerr"
	"github.com/holdfast-go/holdfast/internal/storeurl"
	"github.com/holdfast-go/holdfast/internal/urlfile"
	"github.com/holdfast-go/holdfast/internal/usertext"
)

// These environment variables keep credentials out of URLs. The password applies if the
// URL has none. The user applies if the URL has neither a user nor a password.
const (
	userEnv             = "HOLDFAST_REDIS_USER"
	passwordEnv         = "HOLDFAST_REDIS_PASSWORD"
	sentinelUserEnv     = "HOLDFAST_SENTINEL_USER"
	sentinelPasswordEnv = "HOLDFAST_SENTINEL_PASSWORD"
)

// credentialParams holds what a URL says about the login to its servers or its sentinels.
type credentialParams struct {
	user, password string
	file           storeurl.Param
}

// resolveCredentials completes the credentials of the servers and the sentinels.
func (p *parser) resolveCredentials() (err error) {
	if p.server, err = p.resolve(p.serverParams, userEnv, passwordEnv); err != nil {
		return err
	}
	p.Redis.Username, p.Redis.CredentialsProvider = p.server.user, p.server.current
	if p.scheme.topology == topologySentinel {
		p.sentinel, err = p.resolve(p.sentinelParams, sentinelUserEnv, sentinelPasswordEnv)
	}
	return err
}

// resolve completes c from its password file or the environment.
func (p *parser) resolve(c credentialParams, userEnv, passwordEnv string) (l login, err error) {
	l = login{c.user, urlfile.ExactPassword(c.password)}
	if c.file.Value != "" {
		if c.password != "" {
			return l, lockerr.Invalid("the URL has both a password and %s; remove the password", c.file.Name)
		}
		l.password, err = urlfile.OpenPassword(c.file)
		return l, err
	}
	if l.password != nil {
		return l, nil
	}
	if l.user == "" {
		l.user = usertext.Value(p.getenv(userEnv))
	}
	switch l.password = urlfile.EnvPassword(p.getenv(passwordEnv)); {
	case l.password != nil || l.user == "":
		return l, nil
	case l.user == p.url.User:
		return l, lockerr.Invalid("a user is set without a password, and %s is empty; write USER:PASSWORD@HOST, where USER may be empty", passwordEnv)
	}
	return l, lockerr.Invalid("a user is set without a password; set %s", passwordEnv)
}
