//go:build soak && unix

package chaos

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast/fence"
)

// Each lock is in another state when the fault occurs.
const (
	heldLock = "held" // its holder is between the read and the write
	busyLock = "busy" // it passes from client to client
	hotLock  = "hot"  // several goroutines of each client want it, and hold it briefly
	idleLock = "idle" // it is free, and only new processes use it, which remember no token
)

var (
	contendedLocks = []string{heldLock, busyLock, hotLock}
	allLocks       = []string{heldLock, busyLock, hotLock, idleLock}
)

// Each lock protects two counters, which the same leases update.
const (
	fenced  = "fenced"  // behind the guard of package fence
	control = "control" // without a guard
)

// A resource is an HTTP server that keeps the counters and records the history.
type resource struct {
	url    string
	stalls chan stall

	mu       sync.Mutex
	grants   map[string]map[string]grant // by lock and ID
	values   map[string]int              // by path
	accesses map[string][]access         // by path
}

// A stall asks the next holder of heldLock to identify itself and wait.
type stall struct {
	holder  chan grant
	resumed chan struct{} // closed to end the wait
}

func startResource(t *testing.T) *resource {
	r := &resource{
		stalls:   make(chan stall, 1),
		grants:   map[string]map[string]grant{},
		values:   map[string]int{},
		accesses: map[string][]access{},
	}
	mux := http.NewServeMux()
	mux.Handle("/grant", handler(r.record))
	mux.Handle("/work", handler(r.work))
	for _, lock := range allLocks {
		r.grants[lock] = map[string]grant{}
		lockName := func(*http.Request) string { return lock }
		mux.Handle(counterPath(fenced, lock), fence.Handler(new(fence.Memory), lockName, handler(r.execute)))
		mux.Handle(counterPath(control, lock), handler(r.execute))
	}
	server := httptest.NewServer(mux)
	t.Cleanup(server.Close)
	r.url = server.URL
	return r
}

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

// work delays a holder between its read and its write.
func (r *resource) work(_ http.ResponseWriter, req *http.Request, g grant) {
	time.Sleep(workTime)
	if g.Lock != heldLock {
		return
	}
	select {
	case s := <-r.stalls:
		s.holder <- g
		select {
		case <-s.resumed:
		case <-req.Context().Done():
		}
	default:
	}
}

func (r *resource) execute(w http.ResponseWriter, req *http.Request, a access) {
	r.mu.Lock()
	defer r.mu.Unlock()
	path := req.URL.Path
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
func (r *resource) histories(counter string) (all []history) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, lock := range allLocks {
		all = append(all, history{slices.Collect(maps.Values(r.grants[lock])), r.accesses[counterPath(counter, lock)]})
	}
	return all
}
