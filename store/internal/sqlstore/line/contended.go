package line

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

const (
	maxContended = 4096
	// crowdMemory is how long a client expects a crowd where it has seen one. It then stands in
	// line before it has read its place, so a grant among 80 clients costs 18 statements, and not 38.
	crowdMemory = time.Minute
	// recentTurn outlasts the pauses of the engine after a release.
	recentTurn = 200 * time.Millisecond
)

// contendedSet is what a client remembers from one call for a mutex to the next.
type contendedSet struct {
	mu sync.Mutex
	// notAfter has the names that others wanted when this client released them, each with the
	// NotAfter of that hold, which dates its request.
	notAfter map[string]time.Time
	crowds   map[string]crowd
}

type crowd struct {
	size     int
	seen     time.Time
	released time.Time // by this client; zero if it has waited since
}

func (cs *contendedSet) Add(h driver.Hold) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if cs.notAfter == nil || len(cs.notAfter) >= maxContended {
		cs.notAfter = make(map[string]time.Time)
	}
	cs.notAfter[h.Name] = h.NotAfter
}

func (cs *contendedSet) take(name string) (notAfter time.Time, ok bool) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	notAfter, ok = cs.notAfter[name]
	delete(cs.notAfter, name)
	return notAfter, ok
}

// recordLine notes the length of the line in which the client waits.
func (cs *contendedSet) recordLine(name string, length int) {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if length < crowdSize {
		delete(cs.crowds, name)
		return
	}
	if cs.crowds == nil || len(cs.crowds) >= maxContended {
		cs.crowds = make(map[string]crowd)
	}
	cs.crowds[name] = crowd{size: length, seen: time.Now()}
}

// RecordRelease notes the end of the client's turn, and returns the result of crowdAt.
func (cs *contendedSet) RecordRelease(name string) int {
	cs.mu.Lock()
	if c, ok := cs.crowds[name]; ok {
		c.released = time.Now()
		cs.crowds[name] = c
	}
	cs.mu.Unlock()
	return cs.crowdAt(name)
}

// hadTurn reports whether the client has just had its turn in a crowd.
func (cs *contendedSet) hadTurn(name string) bool {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	return time.Since(cs.crowds[name].released) < recentTurn
}

// crowdAt returns the size of the crowd that has recently waited for name, or 0.
func (cs *contendedSet) crowdAt(name string) int {
	cs.mu.Lock()
	defer cs.mu.Unlock()
	if c, ok := cs.crowds[name]; ok && time.Since(c.seen) < crowdMemory {
		return c.size
	}
	return 0
}
