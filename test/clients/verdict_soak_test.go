//go:build soak && linux

package clients

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"
)

// The kinds of findings.
const (
	overlap      = "overlaps"
	lostLease    = "lost leases"
	strandedLock = "stranded locks"
	failedCall   = "failed calls"
	idleHolder   = "holders without a turn" // The failover has not tested them.
)

// strandedAfter is how long a call may wait for a name that nobody holds. It is a third of the
// default TTL; a stranded lock stays for at least two thirds.
const strandedAfter = 10 * time.Second

// A verdict has the findings of one failover.
type verdict struct {
	findings map[string][]string // by kind
	leases   int
	took     time.Duration
}

// judge checks the finished calls around a failover that lasted from from to until. The master
// still had the names in stranded after their last lease.
func judge(leases []*lease, stranded []string, from, until time.Duration) verdict {
	v := verdict{findings: map[string][]string{}, took: until - from}
	add := func(kind, format string, args ...any) {
		v.findings[kind] = append(v.findings[kind], fmt.Sprintf(format, args...))
	}
	describe := func(l *lease) string {
		text := fmt.Sprintf("%s asked for %s at %.3f s", l.holder, l.name, (l.asked - from).Seconds())
		if l.begin != 0 {
			text += fmt.Sprintf(" and held it from %.3f to %.3f s", (l.begin - from).Seconds(), (l.end - from).Seconds())
		}
		return text
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(stranded))) {
		add(strandedLock, "the master still has %s after its last lease", name)
	}
	latest := map[string]*lease{} // by name, the lease that ended last
	hadTurn := map[string]bool{}
	for _, l := range slices.SortedFunc(slices.Values(leases), func(a, b *lease) int { return cmp.Compare(a.begin, b.begin) }) {
		switch l.outcome {
		case "lost":
			add(lostLease, "%s: %s", describe(l), l.message)
		case "failed":
			add(failedCall, "%s: %s", describe(l), l.message)
		}
		if l.begin == 0 {
			continue
		}
		v.leases++
		previous := cmp.Or(latest[l.name], &lease{})
		if l.begin < previous.end {
			add(overlap, "%s, while %s", describe(l), describe(previous))
		}
		if l.begin-max(l.asked, previous.end) > strandedAfter {
			add(strandedLock, "%s, although nobody held it meanwhile", describe(l))
		}
		handedOver := l.asked < previous.end && previous.holder != l.holder
		hadTurn[l.holder] = hadTurn[l.holder] || handedOver && from < previous.end && l.end < until
		if l.end > previous.end {
			latest[l.name] = l
		}
	}
	for _, name := range slices.Sorted(maps.Keys(hadTurn)) {
		if !hadTurn[name] {
			add(idleHolder, "%s", name)
		}
	}
	return v
}

func (v verdict) String() string {
	counts := []string{fmt.Sprintf("a failover of %.1f s: %d leases", v.took.Seconds(), v.leases)}
	for _, kind := range []string{overlap, lostLease, strandedLock, failedCall} {
		counts = append(counts, fmt.Sprint(len(v.findings[kind]), " ", kind))
	}
	return strings.Join(counts, ", ")
}

// forbid fails the test if there are findings of these kinds, and shows the first few.
func (v verdict) forbid(tb testing.TB, kinds ...string) {
	tb.Helper()
	tb.Log(v)
	for _, kind := range kinds {
		if found := v.findings[kind]; len(found) > 0 {
			tb.Errorf("%d %s:\n%s", len(found), kind, strings.Join(found[:min(len(found), 5)], "\n"))
		}
	}
}
