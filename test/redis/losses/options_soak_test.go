//go:build soak && unix

package losses

import (
	"net/url"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
	"github.com/holdfast-go/holdfast/store/redisstore"
)

func (s *site) ownClient(o *redisstore.Options) *holdfast.Client {
	c, err := redisstore.New(s.redis(), o)
	servertest.Check(s, err)
	s.Cleanup(func() { abandon(c) })
	return c
}

// withOwnClients gives the holders of a trial clients of go-redis with its default options.
func withOwnClients(x trial) trial {
	return trial{x.name, x.deploy, func(r *rig) {
		u, err := url.Parse(r.base)
		servertest.Check(r, err)
		r.newHolder = func() *holdfast.Client {
			rdb := redis.NewUniversalClient(&redis.UniversalOptions{Addrs: strings.Split(u.Host, ","), MasterName: strings.TrimPrefix(u.Path, "/")})
			r.Cleanup(func() { _ = rdb.Close() })
			c, err := redisstore.New(rdb, &redisstore.Options{Prefix: r.key(""), Layout: choose(r.stringLayout, redisstore.StringLayout, redisstore.HashLayout)})
			servertest.Check(r, err)
			r.Cleanup(func() { abandon(c) })
			return c
		}
		x.run(r)
	}}
}

func TestOptionTurnsThePauseOff(t *testing.T) {
	s := newSite(t, variant{}, lone)
	snapshot(s)
	s.crash()
	s.wantPrompt(func() { s.use(s.ownClient(&redisstore.Options{NoRestartPause: true})) })
}

func TestOptionAcceptsEviction(t *testing.T) {
	s := newSite(t, variant{}, evicting("allkeys-lru", lone))
	s.wantRefused(mutex, s.ownClient(nil), "AcceptEviction")
	s.use(s.ownClient(&redisstore.Options{AcceptEviction: true}))
}
