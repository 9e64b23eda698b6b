package mongotest

import (
	"slices"
	"strings"
	"testing"
	"time"

	"go.mongodb.org/mongo-driver/v2/bson"

	"github.com/holdfast-go/holdfast/internal/testutil"
	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

const ensembleSize = 3

// An Ensemble is a replica set of three servers that reach each other through proxies, unless
// they have Options.Defaults.
type Ensemble struct {
	Servers []*Server

	tb      testing.TB
	proxies []*peerProxy // in front of each server
}

// StartEnsemble starts a replica set and waits until it has a primary and two secondaries.
func StartEnsemble(tb testing.TB, o Options) *Ensemble {
	tb.Helper()
	if !o.Defaults {
		o.Args = append(slices.Clip(o.Args), "--setParameter=enableTestCommands=true") // see peerProxy
	}
	e := &Ensemble{tb: tb, proxies: make([]*peerProxy, ensembleSize)}
	for i := range e.proxies {
		s := newServer(tb, o)
		e.proxies[i] = &peerProxy{target: s.addr, all: e.proxies}
		e.Servers = append(e.Servers, s)
	}
	for i, s := range e.Servers {
		if !o.Defaults {
			s.addr = e.proxies[i].start(tb)
		}
		s.Restart()
	}
	e.Servers[0].initiate(e.Servers...)
	if o.Arbiter {
		e.Servers = e.Servers[:ensembleSize-1]
	}
	e.Wait()
	return e
}

// URL returns the store URL of a new database, with the addresses of all servers. Clients
// learn these addresses from any member, and so bypass a proxy that replaces them.
func (e *Ensemble) URL(testing.TB) string {
	var addrs []string
	for _, s := range e.Servers {
		addrs = append(addrs, s.addr)
	}
	return "mongodb://" + strings.Join(addrs, ",") + "/" + servertest.Name() + "?replicaSet=" + setName
}

// Wait waits until all servers that are neither killed nor isolated have joined the set,
// and one of them is the primary.
func (e *Ensemble) Wait() {
	e.tb.Helper()
	for _, s := range e.reachable() {
		servertest.Check(e.tb, s.process.Await(func() error { return s.is(primary, secondary) }))
	}
	// A former primary reports itself a secondary before it has rolled back and can confirm writes.
	testutil.Eventually(e.tb, "all members confirm a write", func() bool {
		concern := bson.M{"w": len(e.reachable()), "j": false, "wtimeout": 10_000} // Under load, a member can stay a second behind.
		_, err := e.Leader().runAnonymously(command("appendOplogNote", 1, bson.M{"data": bson.M{"wait": 1}, "writeConcern": concern}))
		return err == nil
	})
}

// Leader waits until a server that is not isolated is the primary, and returns it.
func (e *Ensemble) Leader() *Server { return e.find(primary) }

// Follower waits until a server that is not isolated is a secondary, and returns it.
func (e *Ensemble) Follower() *Server { return e.find(secondary) }

func (e *Ensemble) find(role string) (found *Server) {
	testutil.Eventually(e.tb, "a member reports "+role, func() bool {
		for _, found = range e.reachable() {
			if found.is(role) == nil {
				return true
			}
		}
		time.Sleep(50 * time.Millisecond) // Each round opens new connections.
		return false
	})
	return found
}

func (e *Ensemble) reachable() (servers []*Server) {
	for i, s := range e.Servers {
		if s.process.Running() && !e.proxies[i].isolated.Load() {
			servers = append(servers, s)
		}
	}
	return servers
}

// Isolate cuts s off from its peers. Its clients stay connected.
func (e *Ensemble) Isolate(s *Server) { e.proxies[slices.Index(e.Servers, s)].isolated.Store(true) }

// Heal undoes all calls of Isolate.
func (e *Ensemble) Heal() {
	for _, p := range e.proxies {
		p.isolated.Store(false)
	}
}
