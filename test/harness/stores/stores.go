// Package stores describes each store for the tests that run on every store.
//
// A store has one file here. It says how to start the store, which faults it can have, which
// bounds it keeps, and why any fault or scenario does not apply. A test ranges over [All], or
// selects stores by a [Trait]. One that opens clients must also import package register.
package stores

import (
	"cmp"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/internal/testutil/servertest"
)

// A Store is the fixture of a store, or of one of its variants.
type Store struct {
	Name   string // of subtests; for the stores in All, it is also the scheme of the URL
	Bounds Bounds

	// Exempt says why a scenario of test/promises does not apply. A key is the name of a test without
	// "Test", and may end with a slash and a variant. The store's documents give the same reason.
	Exempt map[string]string
	Only   []string // the scenarios of a variant that needs no others

	// BadCertificate is the error of Open if it cannot verify the server. The command exits with 77
	// after ErrRefused. After ErrUnavailable it exits with 69, or retries if it may wait.
	BadCertificate error
	TLSAdvice      string // what Open advises if the server requires TLS
	SecretFiles    []SecretFile

	base   string // the store that this one varies, if any
	traits Trait
	start  func(testing.TB, Options) Deployment
	share  func(testing.TB) string // nil if each test needs its own servers

	framing servertest.Framing // of the requests, if many small ones share a connection

	erase  func(testing.TB, Deployment)
	refuse func(testing.TB, Deployment) (url string, set func(on bool))
	rotate func(testing.TB, Store, SecretFile) Trial
	faults faults
	lacks  map[Fault]string // why the other faults cannot occur
}

// Bounds are the limits that scenarios check. The times are those of docs/reference/guarantees.md.
type Bounds struct {
	DeadWaiter     time.Duration // the longest delay that a failed waiter causes, or 0 if it is the session's timeout
	DeadFairWaiter time.Duration // the same for a waiter that keeps its place in the order, if that is longer
	Session        time.Duration // the default timeout of a session plus a tick, if a failed client keeps its holds and places that long
	Listed         time.Duration // how long a failed waiter stays listed, if its TTL does not decide that
	Linger         time.Duration // how long a client stays subscribed after its last waiter has left
	LateExpiry     time.Duration // how much later than its end a new client sees that a hold has expired
	Reconnect      time.Duration // the time for which calls may still fail after a server has refused connections

	Jitter         time.Duration // in virtual time, the delay that latency, polls and random pauses add to a step
	IdleGoroutines int           // those that a client may keep until it is closed

	Fast     bool // scenarios run at their full scale
	Slowdown int  // divides their large counts
}

// A Trait is a property by which tests select stores.
type Trait uint

const (
	// Embedded means that the store has no server.
	Embedded Trait = 1 << iota
	// Handoff means that the store has both direct and local hand-off.
	Handoff
	// Polling means that waiters poll, and that only fair calls take tickets.
	Polling
	// Quorum means that the store has no queue, and no kinds but mutexes and elections.
	Quorum
	// Conditional means that the store is a backend of kvstore, so writes are scarce.
	Conditional
	// InMemory means that the store is one of [Virtual].
	InMemory
	// Volatile means that the servers are Redis, which by default forgets its locks in a restart.
	Volatile
	// Promoted means that a failover promotes an asynchronous replica.
	Promoted
	// Elected means that replicated servers elect a leader.
	Elected
	// Discovered means that clients find the servers themselves, and so bypass any links.
	Discovered
	// Encrypted marks a variant that always has Options.TLS.
	Encrypted
)

// Has reports whether the store has any of the traits.
func (s Store) Has(t Trait) bool { return s.traits&t != 0 }

// Options say how to start a store, which ignores those that do not apply to it.
type Options struct {
	Password string // the servers require it, and the URL has it
	TLS      bool
	Durable  bool // the data survives Kill

	// Replicated starts an ensemble if the store is Elected, and allows a replica if it is Promoted.
	Replicated bool

	// Defaults keeps the servers' own settings for replication, persistence and timeouts, in place
	// of those that test/README.md lists. It implies Quarantine.
	Defaults bool

	// Quarantine keeps the quarantine of a quorum, whose servers are then initialized.
	Quarantine bool

	// NoPause lets a Redis that has just started grant at once; see redistest.NoPause.
	NoPause bool

	MaxTTL  time.Duration // of a quorum
	Session time.Duration // the timeout of the session that holds end with

	lenient   bool // a follower notices late that it is cut off
	arbiter   bool // the last server of an ensemble has no data
	faulty    bool // a memory store is behind drivertest.Faulty
	fsync     bool // PostgreSQL syncs its writes, which Durable does not need
	redisArgs []string
}

// URL returns the URL of an empty store. Its server may be shared with other tests.
// It has Options.NoPause, so tests of faults and of first use need [Store.Start].
func (s Store) URL(tb testing.TB) string {
	tb.Helper()
	if s.share == nil {
		return s.StartWith(tb, Options{NoPause: true}).URL
	}
	s.skipUnlessSelected(tb)
	return s.share(tb)
}

// Start starts servers that the test may kill. They are killed when the test ends.
func (s Store) Start(tb testing.TB) Deployment {
	tb.Helper()
	return s.StartWith(tb, Options{})
}

// StartWith is like Start with options.
func (s Store) StartWith(tb testing.TB, o Options) Deployment {
	tb.Helper()
	s.skipUnlessSelected(tb)
	o.TLS = o.TLS || s.Has(Encrypted)
	d := s.start(tb, o)
	d.Store, d.options = s, o
	return d
}

// Beside returns another empty store, on the servers of d if they can keep the two apart.
func (s Store) Beside(tb testing.TB, d Deployment) Deployment {
	tb.Helper()
	if d.another == nil {
		return s.StartWith(tb, d.options)
	}
	d.URL = d.another(tb)
	return d
}

// Variant returns the store under another name, with params added to the query of its URLs.
func (s Store) Variant(name, params string) Store {
	v := s.renamed(name)
	v.start = func(tb testing.TB, o Options) Deployment { return s.start(tb, o).WithParam(params) }
	if s.share != nil {
		v.share = func(tb testing.TB) string { return WithParam(s.share(tb), params) }
	}
	return v
}

func (s Store) renamed(name string) Store {
	s.Name, s.base, s.share = name, cmp.Or(s.base, s.Name), nil
	return s
}

func (s Store) encrypted() Store {
	s.traits |= Encrypted
	return s.renamed(s.Name + "-tls")
}

// These reasons apply to several stores.
const (
	textOwners      = "owners are stored as text"
	oneWriter       = "it amounts to restarts of replicas and a switchover"
	severalRequests = "an acquire takes several requests, so it has no effect on a link that drops all replies"
)
