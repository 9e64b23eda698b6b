//go:build soak && unix

package losses

import (
	"testing"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/store/redisstore"
	"github.com/holdfast-go/holdfast/test/testutil/servertest"
)

func (s *site) ownClient(o *redisstore.Options) *holdfast.Client {
	c, err := redisstore.New(s.redis(), o)
	servertest.Check(s, err)
	s.Cleanup(func() { abandon(c) })
	return c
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
