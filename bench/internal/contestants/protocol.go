package contestants

import (
	"fmt"
	"time"
)

// A worker is a process with one client of a library. It reads requests from standard
// input and writes one reply to each, as lines of JSON. The Java worker has the operations
// up to OpGranted, and holds or awaits only one name at a time.
const (
	OpIdle      = "idle"      // sleep for Duration
	OpCycle     = "cycle"     // lock and unlock in N goroutines, from At and for Duration
	OpLock      = "lock"      // lock N names, beginning with First
	OpUnlock    = "unlock"    // unlock First after Duration; reply with the time of the call
	OpPrepare   = "prepare"   // start a goroutine for each of N names
	OpAwait     = "await"     // let each of those goroutines lock and unlock its name
	OpGranted   = "granted"   // reply with their next grant and its time, due within Duration
	OpUnlockAll = "unlockAll" // unlock all names from N goroutines
	OpUse       = "use"       // lock and unlock each of N names once
	OpMemory    = "memory"    // collect garbage and reply with the memory in use
	OpJoin      = "join"      // open the clients of Fleet
	OpFleet     = "fleet"     // let them take turns, and measure from At and for Duration

	// Only the Java worker has these. A Go worker keeps its client from start to exit.
	OpOpen  = "open"  // create a client with Settings
	OpClose = "close" // shut it down
)

// Request is one operation for a worker.
type Request struct {
	Op       string
	Settings *Settings `json:",omitempty"`
	First, N int
	At       int64 // Unix time in nanoseconds, which all processes of a machine share
	Duration time.Duration
	// Pause is the mean of the random time that a goroutine of OpCycle sleeps before each cycle.
	Pause time.Duration
	// Shared makes OpCycle use one name. It is a file in whose first word the holders of
	// all processes count themselves.
	Shared string
	// OneName makes OpCycle and OpLock use one name, for kinds that many can hold.
	OneName bool
	// List makes each cycle of OpCycle lock that many names together.
	List int `json:",omitempty"`
	// Turn gives each call of OpCycle with Shared a deadline, and work to do under the lock.
	Turn  *Turn  `json:",omitempty"`
	Fleet *Fleet `json:",omitempty"`
}

// A Turn is what a caller does while it holds the lock.
type Turn struct {
	Work  time.Duration
	Stock string // if set, the caller sells one item of this key in Redis instead
}

// Reply is a worker's answer to a Request.
type Reply struct {
	Error  string
	CPU    time.Duration // of the process during the operation
	Allocs float64       // likewise; 0 in Java
	At     int64
	Name   int

	Samples  []time.Duration // of each cycle; with Shared or OneName, of each call of Lock
	Grants   []int           // for each goroutine, within Duration
	Overlaps int             // grants while another goroutine held the lock
	Stuck    int             // calls that still waited 2 s after Duration; Java waits for them
	Worked   time.Duration   // the sum of all Turns
	Sold     int
	Failures []string // the errors of a Fleet's calls

	Heap, Stacks, Goroutines float64
}

// name returns the name for the request's goroutine or hold number i.
func (r Request) name(i int) string {
	if r.oneName() {
		return LockName(0)
	}
	return LockName(i)
}

func (r Request) oneName() bool { return r.OneName || r.Shared != "" }

// LockName returns the name of lock number i.
func LockName(i int) string { return fmt.Sprintf("order:%08d", i) }

// Limit returns the time after which the request counts as stuck.
func (r Request) Limit() time.Duration {
	switch {
	case r.Op == OpGranted || r.Op == OpLock && r.N == 1:
		return r.Duration + 5*time.Second
	case r.Op == OpLock || r.Op == OpUnlockAll || r.Op == OpUse:
		return 2 * Patience
	}
	return r.Duration + Patience
}

// Patience is the time after which a call that is overdue counts as stuck.
const Patience = time.Minute
