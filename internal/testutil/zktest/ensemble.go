package zktest

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const ensembleSize = 3

// An Ensemble is three servers that reach each other through proxies, unless they have Options.Defaults.
type Ensemble struct {
	Servers []*Server

	tb       testing.TB
	links    [ensembleSize][]*servertest.Link // from and to each server
	isolated [ensembleSize]atomic.Bool
}

// StartEnsemble starts an ensemble and waits until all its servers serve clients.
func StartEnsemble(tb testing.TB, o Options) *Ensemble {
	tb.Helper()
	e := &Ensemble{tb: tb}
	var quorum, election [ensembleSize]string
	for i := range ensembleSize {
		quorum[i], election[i] = servertest.Addr(tb), servertest.Addr(tb)
	}
	certs := certificates(tb, o)
	for from := range ensembleSize {
		var peers []string
		for to := range ensembleSize {
			data, votes := quorum[to], election[to]
			if from != to && !o.Defaults {
				data, votes = e.route(from, to, relayFollowers(tb, data)), e.route(from, to, votes)
			}
			if from < to && !o.Defaults {
				votes = relayCallbacks(tb, from+1, votes)
			}
			peers = append(peers, fmt.Sprintf("server.%d=%s:%s", to+1, data, servertest.Port(votes)))
		}
		s := newServer(tb, o, certs, peers)
		servertest.Check(tb, os.WriteFile(filepath.Join(s.process.Dir, "myid"), fmt.Append(nil, from+1), 0o600))
		s.Restart()
		e.Servers = append(e.Servers, s)
	}
	e.Wait()
	return e
}

// route returns the address at which one server reaches a port of another.
func (e *Ensemble) route(from, to int, addr string) string {
	l := servertest.NewLink(e.tb, addr)
	e.links[from], e.links[to] = append(e.links[from], l), append(e.links[to], l)
	return l.Addr()
}

// URL is like [Server.URL], with the addresses of all servers.
func (e *Ensemble) URL(tb testing.TB) string {
	tb.Helper()
	var addrs []string
	for _, s := range e.Servers {
		addrs = append(addrs, s.addr)
	}
	return e.Leader().url(tb, strings.Join(addrs, ","))
}

// Wait waits until all servers that are neither killed nor isolated serve clients.
func (e *Ensemble) Wait() {
	e.tb.Helper()
	for i, s := range e.Servers {
		if s.process.Running() && !e.isolated[i].Load() {
			servertest.Check(e.tb, s.process.Await(s.serving))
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
			if !e.isolated[i].Load() && s.mode() == mode {
				found = s
				return true
			}
		}
		return false
	})
	return found
}

// Isolate silently drops all traffic between s and its peers. It goes on serving its
// clients until it notices, after syncLimit ticks (10 by default).
func (e *Ensemble) Isolate(s *Server) {
	i := slices.Index(e.Servers, s)
	e.isolated[i].Store(true)
	for _, l := range e.links[i] {
		l.DropRequests()
		l.DropReplies()
	}
}

// Heal undoes all calls of Isolate. The servers then rejoin the ensemble, and disconnect
// their clients to do so.
func (e *Ensemble) Heal() {
	for i, links := range e.links {
		if e.isolated[i].Swap(false) {
			for _, l := range links {
				l.Heal()
			}
		}
	}
}
