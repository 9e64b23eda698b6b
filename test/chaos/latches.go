package chaos

import (
	"fmt"
	"time"
)

// latchCount is the count of each latch. A latch is set once, before any other call.
const latchCount = 2

// The calls of a latch.
const (
	setLatch   = "Set"
	countLatch = "CountDown"
	awaitLatch = "Wait"
)

// A latchCall is a call of a latch as its client saw it.
type latchCall struct {
	ID, Latch, Op       string
	Requested, Returned time.Duration // Returned is zero if the client was killed
	Succeeded           bool
	Refused             bool // it failed with an error that rules out any effect
	Remaining           int  // the result of CountDown; for Set, -1 if it found the latch closed
}

func (c latchCall) String() string {
	return fmt.Sprintf("%s %s of %q (from %v to %v)", c.Op, c.ID, c.Latch, c.Requested, c.Returned)
}

// countDowns returns a function that counts the count-downs that may have taken effect when a
// call returned.
func countDowns(calls []latchCall) func(latchCall) int {
	requested := map[string][]time.Duration{}
	for _, c := range calls {
		if c.Op == countLatch && !c.Refused && c.Remaining >= 0 {
			requested[c.Latch] = append(requested[c.Latch], c.Requested)
		}
	}
	return func(c latchCall) (n int) {
		for _, at := range requested[c.Latch] {
			if at < c.Returned {
				n++
			}
		}
		return n
	}
}

// wrongCounts describes the updates whose result shows that one was lost or applied twice.
func wrongCounts(calls []latchCall) (found []string) {
	type result struct {
		latch     string
		remaining int
	}
	possible, seen := countDowns(calls), map[result]bool{}
	for _, c := range calls {
		switch r := (result{c.Latch, c.Remaining}); {
		case !c.Succeeded:
		case c.Op == setLatch && c.Remaining < 0:
			found = append(found, fmt.Sprintf("%v found a new latch closed", c))
		case c.Op != countLatch:
		case c.Remaining >= latchCount || possible(c) < latchCount-max(c.Remaining, 0):
			found = append(found, fmt.Sprintf("%v returned %d after at most %d count-downs", c, c.Remaining, possible(c)))
		case c.Remaining >= 0 && seen[r]:
			found = append(found, fmt.Sprintf("%v returned %d, as another call did", c, c.Remaining))
		default:
			seen[r] = true
		}
	}
	return found
}

// earlyOpenings describes the waits that ended before enough count-downs had begun.
func earlyOpenings(calls []latchCall) (found []string) {
	possible := countDowns(calls)
	for _, c := range calls {
		if c.Op == awaitLatch && c.Succeeded && possible(c) < latchCount {
			found = append(found, fmt.Sprintf("%v returned after at most %d count-downs", c, possible(c)))
		}
	}
	return found
}
