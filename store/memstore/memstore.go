// Package memstore stores locks in the memory of one process.
//
// Its locks exclude only the goroutines and clients of that process, and end when it
// exits. It is intended for tests and single-instance programs. It is also the
// reference implementation of package driver: where the contract is ambiguous, this
// store's behavior is the intended one. It works with exact timing inside a
// testing/synctest bubble.
//
// Clients of the same [Server] exclude each other:
//
//	server := memstore.NewServer()
//	a, err := memstore.New(server, nil)
//	b, err := memstore.New(server, nil)
//
// Fair calls get a lock in order of arrival, and take turns with any other waiters.
//
// The URL "memory:" creates a private Server, and "memory:NAME" selects one that is
// shared by name within the process.
//
// A released name is kept for about a minute. Within one process, prefer sync.Mutex unless you
// need names chosen at run time or cancelable waits.
package memstore

import (
	"context"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
)

// Server is a set of locks that clients can share. It is safe for concurrent use.
type Server struct {
	mu          sync.Mutex // guards the following and all locks
	locks       map[string]*lock
	lastVersion uint64 // the latest version assigned to any lock
	purgedToken int64  // the highest token of any purged name
	sweepAt     int    // the number of locks that triggers the next sweep
	node        node   // quorum state
	values      valueSet
}

// NewServer returns an empty Server.
func NewServer() *Server {
	values := valueSet{all: map[string]value{}, changed: map[string]*change{}, sweepAt: minSweep}
	return &Server{locks: map[string]*lock{}, sweepAt: minSweep, node: newNode(), values: values}
}

// Store returns a new connection to s for one client. The result also implements
// driver.Downgrader, Leaver, Watcher, WaitTracker, Proposer, ValueStore and Transferer.
func (s *Server) Store() driver.Store {
	c := &store{server: s, tasks: task.NewGroup()}
	c.profile = c.Profile()
	return c
}

// store is one client's connection to a Server.
type store struct {
	server  *Server
	profile driver.Profile     // a copy for Try, because Profile allocates
	info    driver.ClientInfo  // set by Attach, before any other method
	notify  func(driver.Event) // set by Attach; may be nil
	tasks   *task.Group        // calls to notify in progress; stopped by Close

	watchers watchers // guarded by server.mu
}

var (
	_ driver.Downgrader  = (*store)(nil)
	_ driver.Leaver      = (*store)(nil)
	_ driver.Watcher     = (*store)(nil)
	_ driver.WaitTracker = (*store)(nil)
	_ driver.Proposer    = (*store)(nil)
	_ driver.ValueStore  = (*store)(nil)
	_ driver.Transferer  = (*store)(nil)
)

func (c *store) Attach(info driver.ClientInfo, notify func(driver.Event)) {
	c.info, c.notify = info, notify
}

func (c *store) PatientRenewals() int { return 0 }

func (c *store) Profile() driver.Profile {
	return driver.Profile{
		Name:    "memory",
		MinTTL:  time.Millisecond,
		Unit:    time.Nanosecond,
		Clock:   driver.SharedClock,
		Signals: true,
		Fair:    true,
		Blocks:  true,
		Kinds:   []driver.Kind{driver.Read, driver.Write, driver.Permit},
		Weak:    []driver.Weakness{driver.LosesOnRestart},

		Values:    driver.AtomicValues,
		Transfers: true,
	}
}

// Leave does nothing, because Try never blocks.
func (c *store) Leave(string) {}

func (c *store) Close(context.Context) error {
	c.tasks.Stop()
	c.server.mu.Lock()
	c.watchers.wake()
	c.server.mu.Unlock()
	c.tasks.Wait()
	return nil
}

func (c *store) isClosed() bool { return c.tasks.Stopped() }

// sendEvent delivers e unless the client is closed.
func (c *store) sendEvent(e driver.Event) {
	if c.notify == nil {
		return
	}
	_, leave, err := c.tasks.Enter(context.Background())
	if err != nil {
		return
	}
	defer leave()
	c.notify(e)
}
