//go:build soak && unix

package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/fence"
	"github.com/holdfast-go/holdfast/internal/testutil"
)

// Each lock is in another state when the fault occurs.
const (
	heldLock = "held" // its holder is between the read and the write
	busyLock = "busy" // it passes from client to client
	hotLock  = "hot"  // several goroutines of each client want it, and hold it briefly
	idleLock = "idle" // it is free, and only new processes use it, which remember no token

	readLock   = "read"   // a reader in the same client as heldLock's holder is between its two reads
	sharedLock = "shared" // it passes between readers, writers and mutexes

	poolLock = "pool" // a semaphore without a counter; the same client as heldLock's holder keeps one permit

	leaderLock = "leader" // an election; its leader is in that client too, between the read and the write
)

// These locks have longTTL, so that a failed waiter could keep them from the others for long.
const (
	longMutex  = "long-mutex"
	longShared = "long-shared" // it passes between readers and writers
	longPool   = "long-pool"   // each call takes most of the permits
)

// Only the seeded run has these.
const (
	fairLock   = "fair"
	firstLock  = "multi-1" // the first name of a Multi
	secondLock = "multi-2" // its second name, which mutexes take too
	onceLock   = "once"
	handedLock = "handed" // each holder detaches it, and all clients try to adopt or release it
	latches    = "latch"  // the prefix of their names
)

var (
	mutexLocks     = []string{heldLock, busyLock, hotLock} // without idleLock
	readWriteLocks = []string{readLock, sharedLock}
	longLocks      = []string{longMutex, longShared, longPool}
	allLocks       = slices.Concat(mutexLocks, readWriteLocks, longLocks,
		[]string{poolLock, leaderLock, idleLock, fairLock, firstLock, secondLock, onceLock, handedLock, latches})
)

// Each lock protects two counters, which the same leases update.
const (
	fenced  = "fenced"  // behind the guard of package fence
	control = "control" // without a guard
)

// A resource is an HTTP server that keeps the counters and records the history.
type resource struct {
	url string

	mu           sync.Mutex
	stalls       []*stall                    // those that no grant has matched yet
	grants       map[string]map[string]grant // by lock and ID
	values       map[string]int              // by path
	accesses     map[string][]access         // by path
	observations []observation               // of leaderLock
	releases     []string                    // of handedLock
	latchCalls   map[string]latchCall        // by ID
	boards       map[string]*board           // by lock; the map does not change
}

// A stall asks the next matching holder to identify itself and wait.
type stall struct {
	matches func(grant) bool
	holder  chan grant
	resumed chan struct{} // closed to end the wait
}

func startResource(t *testing.T) *resource {
	r := &resource{
		grants:     map[string]map[string]grant{},
		values:     map[string]int{},
		accesses:   map[string][]access{},
		latchCalls: map[string]latchCall{},
		boards:     map[string]*board{handedLock: newBoard(), latches: newBoard()},
	}
	mux := http.NewServeMux()
	mux.Handle("/grant", handler(r.record))
	mux.Handle("/work", handler(r.work))
	mux.Handle("/observation", handler(r.recordObservation))
	mux.Handle("/release", handler(r.recordRelease))
	mux.Handle("/latch", handler(r.recordLatchCall))
	for lock, b := range r.boards {
		mux.Handle("/offer/"+lock, handler(b.put))
		mux.Handle("/next/"+lock, handler(b.next))
	}
	for _, lock := range allLocks {
		r.grants[lock] = map[string]grant{}
		lockName := func(*http.Request) string { return lock }
		guard, execute := new(fence.Memory), handler(r.execute)
		mux.Handle(counterPath(fenced, lock), fence.Handler(guard, lockName, execute))
		mux.Handle(counterPath(fenced, lock)+readerRoute, fence.RHandler(guard, lockName, execute))
		mux.Handle(counterPath(control, lock), execute)
		mux.Handle(counterPath(control, lock)+readerRoute, execute)
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	r.url = server.URL
	return r
}

// readerRoute follows a counter's path in the requests of readers.
const readerRoute = "/reader"

func counterPath(counter, lock string) string { return "/" + counter + "/" + lock }

// handler decodes the request's body for serve.
func handler[T any](serve func(http.ResponseWriter, *http.Request, T)) http.HandlerFunc {
	return func(w http.ResponseWriter, req *http.Request) {
		var body T
		if err := json.NewDecoder(req.Body).Decode(&body); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		serve(w, req, body)
	}
}

func (r *resource) record(_ http.ResponseWriter, _ *http.Request, g grant) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.grants[g.Lock][g.ID] = g
}

func (r *resource) recordObservation(_ http.ResponseWriter, _ *http.Request, s observation) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.observations = append(r.observations, s)
}

func (r *resource) recordRelease(_ http.ResponseWriter, _ *http.Request, id string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.releases = append(r.releases, id)
}

func (r *resource) recordLatchCall(_ http.ResponseWriter, _ *http.Request, c latchCall) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.latchCalls[c.ID] = c
}

// sighted returns the observations so far. The caller must not change them.
func (r *resource) sighted() []observation {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.observations
}

// stall makes the next matching holder wait until resume is called.
func (r *resource) stall(t *testing.T, matches func(grant) bool) (holder grant, resume func()) {
	s := r.addStall(matches)
	return testutil.Receive(t, "a holder", s.holder), func() { r.endStall(s) }
}

func (r *resource) addStall(matches func(grant) bool) *stall {
	s := &stall{matches, make(chan grant, 1), make(chan struct{})}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stalls = append(r.stalls, s)
	return s
}

// endStall lets the holder continue, if there is one.
func (r *resource) endStall(s *stall) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.stalls = slices.DeleteFunc(r.stalls, func(other *stall) bool { return other == s })
	close(s.resumed)
}

// takeStall removes and returns the stall that g matches, or nil.
func (r *resource) takeStall(g grant) *stall {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, s := range r.stalls {
		if s.matches(g) {
			r.stalls = slices.Delete(r.stalls, i, i+1)
			return s
		}
	}
	return nil
}

// work delays a holder between its two accesses.
func (r *resource) work(_ http.ResponseWriter, req *http.Request, g grant) {
	time.Sleep(workTime)
	if s := r.takeStall(g); s != nil {
		s.holder <- g
		select {
		case <-s.resumed:
		case <-req.Context().Done():
		}
	}
}

func (r *resource) execute(w http.ResponseWriter, req *http.Request, a access) {
	r.mu.Lock()
	defer r.mu.Unlock()
	path := strings.TrimSuffix(req.URL.Path, readerRoute)
	a.At = now()
	r.accesses[path] = append(r.accesses[path], a)
	if a.Write {
		r.values[path] = a.Value
	} else {
		fmt.Fprint(w, r.values[path])
	}
}

// latest returns the last report of a grant.
func (r *resource) latest(g grant) grant {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.grants[g.Lock][g.ID]
}

// executed returns a counter's accesses. The caller must not change them.
func (r *resource) executed(counter, lock string) []access {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.accesses[counterPath(counter, lock)]
}

// histories returns the history of each lock with the given one of its counters.
func (r *resource) histories(counter string, locks []string) (all []history) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, lock := range locks {
		h := history{lock: lock, accesses: r.accesses[counterPath(counter, lock)]}
		for _, g := range r.grants[lock] {
			if g.Returned == 0 {
				h.calls = append(h.calls, g)
			} else {
				h.grants = append(h.grants, g)
			}
		}
		switch lock {
		case leaderLock:
			h.observations = r.observations
		case onceLock:
			h.period = period
		case handedLock:
			h.releases = r.releases
		case latches:
			h.latchCalls = slices.Collect(maps.Values(r.latchCalls))
		}
		all = append(all, h)
	}
	return all
}
