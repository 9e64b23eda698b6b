package main

import (
	"fmt"
	"time"
)

// A worker is a process with one client of a library. It reads requests from standard
// input and writes one reply to each, as lines of JSON. The Java worker has the operations
// up to opGranted, and holds or awaits only one name at a time.
const (
	opIdle      = "idle"      // sleep for Duration
	opCycle     = "cycle"     // lock and unlock in N goroutines, from At and for Duration
	opLock      = "lock"      // lock N names, beginning with First
	opUnlock    = "unlock"    // unlock First after Duration; reply with the time of the call
	opPrepare   = "prepare"   // start a goroutine for each of N names
	opAwait     = "await"     // let each of those goroutines lock and unlock its name
	opGranted   = "granted"   // reply with their next grant and its time, due within Duration
	opUnlockAll = "unlockAll" // unlock all names from N goroutines
	opUse       = "use"       // lock and unlock each of N names once
	opMemory    = "memory"    // collect garbage and reply with the memory in use

	// Only the Java worker has these. A Go worker has one client from start to exit.
	opOpen  = "open"  // create a client with Settings
	opClose = "close" // shut it down
)

type request struct {
	Op       string
	Settings *settings `json:",omitempty"`
	First, N int
	At       int64 // Unix time in nanoseconds, which all processes of a machine share
	Duration time.Duration
	// Pause is the mean of the random time that a goroutine of opCycle sleeps before each cycle.
	Pause time.Duration
	// Shared makes opCycle use one name. It is a file in whose first word the holders of
	// all processes count themselves.
	Shared string
	// OneName makes opCycle and opLock use one name, for kinds that many can hold.
	OneName bool
}

type reply struct {
	Error  string
	CPU    time.Duration // of the process during the operation
	Allocs float64       // likewise; 0 in Java
	At     int64
	Name   int

	Samples  []time.Duration // of each cycle; with Shared or OneName, of each call of Lock
	Grants   []int           // for each goroutine, within Duration
	Overlaps int             // grants while another goroutine held the lock
	Stuck    int             // calls that still waited 2 s after Duration; Java waits for them

	Heap, Stacks, Goroutines float64
}

// name returns the name for the request's goroutine or hold number i.
func (r request) name(i int) string {
	if r.oneName() {
		return lockName(0)
	}
	return lockName(i)
}

func (r request) oneName() bool { return r.OneName || r.Shared != "" }

func lockName(i int) string { return fmt.Sprintf("order:%08d", i) }
