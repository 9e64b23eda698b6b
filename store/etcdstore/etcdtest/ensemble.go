package etcdtest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/etcdserver"
)

const ensembleSize = 3

// An Ensemble is a cluster of three servers that reach each other through proxies, unless
// they have Options.Defaults.
type Ensemble struct {
	Servers []*Server

	tb      testing.TB
	proxies []*peerProxy // in front of each server
}

// StartEnsemble starts an ensemble and waits until all its servers serve clients.
func StartEnsemble(tb testing.TB, o Options) *Ensemble {
	tb.Helper()
	o.Tick = cmp.Or(o.Tick, 50*time.Millisecond)
	e := &Ensemble{tb: tb, proxies: newProxies(tb, ensembleSize)}
	if !o.Defaults {
		o.Args = append([]string{"--pre-vote"}, o.Args...)
	}
	var members []string
	for i, p := range e.proxies {
		if o.Defaults {
			p.public = p.target
		} else {
			p.start(tb)
		}
		members = append(members, fmt.Sprintf("node%d=%s", i, p.public))
	}
	certs := etcdserver.Certificates(tb, o.Options)
	for i, p := range e.proxies {
		s := etcdserver.New(tb, o.Options, certs, fmt.Sprint("--name=node", i), "--initial-cluster="+strings.Join(members, ","),
			"--listen-peer-urls="+p.target.String(), "--initial-advertise-peer-urls="+p.public.String())
		s.Restart()
		e.Servers = append(e.Servers, &Server{s, o})
	}
	e.Wait()
	e.Servers[0].enableAuth(tb)
	e.Wait() // until all servers know the users
	return e
}

// URL is like [Server.URL], with the addresses of all servers.
func (e *Ensemble) URL(testing.TB) string {
	var addrs []string
	for _, s := range e.Servers {
		addrs = append(addrs, s.Addr())
	}
	return e.Servers[0].url(strings.Join(addrs, ","))
}

// Wait waits until all servers that are neither killed nor isolated serve clients.
func (e *Ensemble) Wait() {
	e.tb.Helper()
	for i, s := range e.Servers {
		if !e.proxies[i].isolated.Load() {
			s.Wait()
		}
	}
}

// Leader waits until a server that is not isolated is the leader, and returns it.
func (e *Ensemble) Leader() *Server { return e.find("leader") }

// Follower waits until a server that is not isolated is a follower, and returns it.
func (e *Ensemble) Follower() *Server { return e.find("follower") }

func (e *Ensemble) find(mode string) (found *Server) {
	testutil.Eventually(e.tb, "the ensemble has a "+mode, func() bool {
		for i, s := range e.Servers {
			if !e.proxies[i].isolated.Load() && s.Mode() == mode {
				found = s
				return true
			}
		}
		return false
	})
	return found
}

// Isolate cuts s off from its peers. Its clients stay connected.
//
// Forwarded lease keep-alives do not name their sender, so those of a follower still
// reach the leader until the follower's election timeout.
func (e *Ensemble) Isolate(s *Server) { e.proxies[slices.Index(e.Servers, s)].isolated.Store(true) }

// Heal undoes all calls of Isolate.
func (e *Ensemble) Heal() {
	for _, p := range e.proxies {
		p.isolated.Store(false)
	}
}
