package chaos

import (
	"cmp"
	"fmt"
	"slices"
	"sort"
	"time"
)

// A grant is one lease as its client saw it. All times in a history are readings of
// the monotonic clock that the processes of a machine share.
type grant struct {
	ID        string // identifies the grant even if its token repeats
	Lock      string
	Client    int
	Token     int64
	Hold      string        // the fingerprint, which a local hand-off keeps
	Sent      time.Duration // the time from which the first deadline counts
	Requested time.Duration // before the call of Lock
	Returned  time.Duration // after the call of Lock
	Until     time.Duration // the last time at which the lease was valid; zero if none is known
	Lost      bool          // the lease ended before Unlock

	TTL     time.Duration
	Checked time.Duration // the last time at which the client found the lease valid
	Ended   time.Duration // after the call of Unlock or Detach, or after a call of Lock that failed
	Freed   bool          // Unlock returned nil

	Indirect bool   // the call also waits for something else, such as the other names of a Multi
	Adopts   string // the ID of the detached grant that this one continues

	Read       bool          // the lease was a reader from the start
	Downgraded time.Duration // before the call of Downgrade; zero if there was none
	Permits    int           // zero unless the lock is a semaphore
}

// shared reports whether the lease may be valid beside others like it.
func (g grant) shared() bool { return g.Read || g.Permits > 0 }

// exclusiveUntil returns the last time at which the lease excluded readers, or zero.
func (g grant) exclusiveUntil() time.Duration {
	switch {
	case g.Read:
		return 0
	case g.Downgraded != 0:
		return min(g.Downgraded, g.Until)
	}
	return g.Until
}

func (g grant) String() string {
	return fmt.Sprintf("grant %s of %q (token %d, requested at %v, valid from %v to %v)", g.ID, g.Lock, g.Token, g.Requested, g.Returned, g.Until)
}

// An access is a read or write that a counter executed. A reader reads the counter
// twice. Any other grant reads it and then writes that value plus one.
type access struct {
	Grant  string
	Client int
	Token  int64
	Write  bool
	Value  int
	At     time.Duration
}

// A history is the record of one lock and the counter that it protects.
type history struct {
	lock         string
	grants       []grant
	calls        []grant       // those that returned no lease
	accesses     []access      // in the order of execution
	observations []observation // of an election; in each observer's order

	period     time.Duration // of a Once
	releases   []string      // the IDs of detached grants, one for each Release that returned nil
	latchCalls []latchCall
}

func (h history) sortedGrants() []grant {
	return slices.SortedFunc(slices.Values(h.grants), func(a, b grant) int { return cmp.Compare(a.Returned, b.Returned) })
}

// A verdict describes the violations in histories.
type verdict struct {
	overlaps, inversions, staleWrites, staleReads []string
	lostUpdates                                   int
	regressions, wrongValues                      []string // of observers
	earlyRuns                                     []string
	wrongCounts, earlyOpenings                    []string // of latches
	doubleClaims, changedTokens                   []string // of handles
	stalls, starved                               []string // see timeline
}

// check returns the violations in all histories.
func check(histories ...history) verdict {
	var v verdict
	for _, h := range histories {
		grants := h.sortedGrants()
		v.overlaps = slices.Concat(v.overlaps, overlaps(grants), excessPermits(grants))
		v.inversions = append(v.inversions, inversions(withoutAdopted(grants))...)
		v.staleWrites = append(v.staleWrites, staleWrites(h.accesses)...)
		v.staleReads = append(v.staleReads, staleReads(h.accesses)...)
		v.lostUpdates += lostUpdates(h.accesses)
		v.regressions = append(v.regressions, regressions(h.observations)...)
		v.wrongValues = append(v.wrongValues, wrongValues(grants, h.observations)...)
		v.earlyRuns = append(v.earlyRuns, earlyRuns(grants, h.period)...)
		v.wrongCounts = append(v.wrongCounts, wrongCounts(h.latchCalls)...)
		v.earlyOpenings = append(v.earlyOpenings, earlyOpenings(h.latchCalls)...)
		v.doubleClaims = append(v.doubleClaims, doubleClaims(grants, h.releases)...)
		v.changedTokens = append(v.changedTokens, changedTokens(grants)...)
	}
	return v
}

// overlaps describes the leases that began while a conflicting one was valid. The grants
// are sorted by Returned.
func overlaps(grants []grant) (found []string) {
	var longest, writer grant
	for _, g := range grants {
		if g.Permits > 0 {
			continue
		}
		other, until := longest, longest.Until
		if g.Read {
			other, until = writer, writer.exclusiveUntil()
		}
		if g.Until != 0 && g.Returned < until {
			found = append(found, fmt.Sprintf("%v overlaps %v", g, other))
		}
		if g.Until > longest.Until {
			longest = g
		}
		if g.exclusiveUntil() > writer.exclusiveUntil() {
			writer = g
		}
	}
	return found
}

// countSharedReads counts the read leases that began while another reader's was valid.
func countSharedReads(histories ...history) (n int) {
	for _, h := range histories {
		var until time.Duration
		for _, g := range h.sortedGrants() {
			if !g.Read {
				continue
			}
			if g.Returned < until {
				n++
			}
			until = max(until, g.Until)
		}
	}
	return n
}

// inversions describes the grants whose token repeats or is smaller than that of an
// earlier grant. The grants are sorted by Returned.
//
// The order of returning does not show which grant is earlier, because a client can be paused
// inside Lock until its lease has ended. A grant is earlier if it returned before the other was
// requested, or if it ended before the other returned with a valid lease. The second rule does
// not apply to two shared leases, which have no order if they wait together.
func inversions(grants []grant) (found []string) {
	greater := func(a, b grant) grant {
		if b.Token > a.Token {
			return b
		}
		return a
	}
	end := func(g grant) time.Duration { return max(g.Returned, g.Until) }
	byEnd := slices.SortedFunc(slices.Values(grants), func(a, b grant) int { return cmp.Compare(end(a), end(b)) })
	var ended, endedExclusive grant          // with the greatest tokens
	greatest := make([]grant, len(grants)+1) // of the first i grants
	byToken := map[int64]grant{}
	for i, g := range grants {
		greatest[i+1] = greater(greatest[i], g)
		for ; end(byEnd[0]) < g.Returned; byEnd = byEnd[1:] {
			if ended = greater(ended, byEnd[0]); !byEnd[0].shared() {
				endedExclusive = greater(endedExclusive, byEnd[0])
			}
		}
		earlier := greatest[sort.Search(i, func(j int) bool { return grants[j].Returned >= g.Requested })]
		switch {
		case g.Until == 0:
		case g.shared():
			earlier = greater(earlier, endedExclusive)
		default:
			earlier = greater(earlier, ended)
		}
		if same, repeats := byToken[g.Token]; repeats {
			earlier = same
		}
		if earlier.Token >= g.Token && earlier.Token != 0 {
			found = append(found, fmt.Sprintf("%v follows %v", g, earlier))
		}
		byToken[g.Token] = g
	}
	return found
}

// staleWrites describes the writes that were executed after an access by a newer
// holder: one with a greater token or, whatever its token, one that came to the
// counter later.
func staleWrites(accesses []access) (found []string) {
	var greatest int64
	var newest string
	seen := map[string]bool{}
	for _, a := range accesses {
		if !seen[a.Grant] {
			seen[a.Grant], newest = true, a.Grant
		}
		greatest = max(greatest, a.Token)
		if a.Write && (a.Grant != newest || a.Token < greatest) {
			found = append(found, fmt.Sprintf("grant %s wrote with token %d at %v, after grant %s and token %d", a.Grant, a.Token, a.At, newest, greatest))
		}
	}
	return found
}

// staleReads describes the reads that were executed after a write with a greater token.
func staleReads(accesses []access) (found []string) {
	var written int64
	for _, a := range accesses {
		if a.Write {
			written = max(written, a.Token)
		} else if a.Token < written {
			found = append(found, fmt.Sprintf("grant %s read with token %d at %v, after a write with token %d", a.Grant, a.Token, a.At, written))
		}
	}
	return found
}

// lostUpdates returns how many increments the counter's final value lacks.
func lostUpdates(accesses []access) int {
	var writes, value int
	for _, a := range accesses {
		if a.Write {
			writes, value = writes+1, a.Value
		}
	}
	return writes - value
}

// longestGap returns the longest wait for a write since the given time.
func longestGap(accesses []access, since time.Duration) (gap time.Duration) {
	for _, a := range accesses {
		if a.Write && a.At > since {
			gap, since = max(gap, a.At-since), a.At
		}
	}
	return gap
}

// handoffs counts the leases that began without a request of their own.
type handoffs struct{ direct, local int }

// countHandoffs recognizes a direct hand-off by a deadline that counts from before the
// previous lease began, and a local one by an unchanged hold. The first sign means
// nothing on a store that keeps requests waiting, or whose deadlines follow a session.
func countHandoffs(histories ...history) (n handoffs) {
	for _, h := range histories {
		var previous grant
		for _, g := range h.sortedGrants() {
			switch {
			case g.Hold == previous.Hold:
				n.local++
			case g.Sent < previous.Returned:
				n.direct++
			}
			previous = g
		}
	}
	return n
}

// exceptions are the violations that docs/reference/guarantees.md allows for a fault.
type exceptions struct{ overlaps, inversions bool }

// failures describes each kind of violation in v that is not allowed.
func (v verdict) failures(allowed exceptions) (found []string) {
	report := func(kind string, cases []string) {
		if len(cases) > 0 {
			found = append(found, fmt.Sprintf("%d %s; the first: %s", len(cases), kind, cases[0]))
		}
	}
	if !allowed.overlaps {
		report("overlapping leases", v.overlaps)
	}
	if !allowed.inversions {
		report("token inversions", v.inversions)
		report("observed leaders out of order", v.regressions)
	}
	report("observed leaders with a wrong value", v.wrongValues)
	report("stale writes", v.staleWrites)
	report("stale reads", v.staleReads)
	report("runs within a period", v.earlyRuns)
	report("wrong latch counts", v.wrongCounts)
	report("latches that opened early", v.earlyOpenings)
	report("handles that worked twice", v.doubleClaims)
	report("adoptions with another token", v.changedTokens)
	report("free locks that stayed unused", v.stalls)
	report("clients without progress", v.starved)
	if v.lostUpdates != 0 {
		found = append(found, fmt.Sprintf("%d lost updates", v.lostUpdates))
	}
	return found
}
