package promises

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/test/harness/stores"
)

const (
	auditInterval = 500 * time.Millisecond
	strandedAfter = 2 * time.Second // far longer than any caller works
)

// An exemption is evidence for one of the promise's exceptions. The caller's time to recover counts
// from when it was last seen.
type exemption struct {
	reason  string
	seen    time.Time
	current bool
}

// An auditor looks for exemptions, with a client that has not met the fault.
type auditor struct {
	*recovery
	observer  *holdfast.Client
	firstSeen map[string]time.Time // of holds and tickets
}

func newAuditor(r *recovery) *auditor {
	c := r.trial.Client(r, &holdfast.Options{NoPing: true})
	return &auditor{r, c, map[string]time.Time{}}
}

func (a *auditor) look(ctx context.Context) {
	quarantine := a.noQueue && strings.Contains(fmt.Sprint(a.observer.Ping(ctx)), "quarantine")
	stranded := map[string]string{}
	for _, c := range slices.Concat(a.callers, a.idle) {
		reason, known := stranded[c.name]
		if !known && !c.distinct && !c.succeededSince(time.Now().Add(-strandedAfter)) {
			reason = a.stranded(ctx, c.name)
			stranded[c.name] = reason
		}
		if quarantine {
			reason = "quarantine"
		} else if reason == "" && a.mayStayOut(c) {
			reason = "erased"
		}
		if c.exemption.current = false; reason != "" {
			c.exemption = exemption{reason, time.Now(), true}
		}
	}
}

func (c *caller) succeededSince(t time.Time) bool {
	return slices.ContainsFunc(c.history(), func(call result) bool { return call.granted.After(t) })
}

// stranded returns "hold" or "ticket" if the store has one for the name that no call is using.
// A request that fails gives no evidence.
func (a *auditor) stranded(ctx context.Context, name string) string {
	holders, _ := a.observer.HoldersOf(ctx, name)
	for _, h := range holders {
		if a.persists(name, h.Fingerprint, h.Token) {
			return "hold"
		}
	}
	// A client makes one call at a time for a name, so the first of two tickets is abandoned.
	waiters, _ := a.observer.Waiters(ctx, name)
	for i, w := range waiters {
		again := slices.ContainsFunc(waiters[i+1:], func(later holdfast.Waiter) bool { return later.Owner == w.Owner })
		if again && len(holders) == 0 && a.persists(name, w.Owner, w.Since.Unix()) {
			return "ticket"
		}
	}
	return ""
}

func (a *auditor) persists(name, owner string, number int64) bool {
	key := fmt.Sprintln(name, owner, number)
	if a.firstSeen[key].IsZero() {
		a.firstSeen[key] = time.Now()
	}
	return time.Since(a.firstSeen[key]) >= strandedAfter
}

// mayStayOut reports whether c stays out, and cannot know that the holder of an erased lock has stopped.
func (a *auditor) mayStayOut(c *caller) bool {
	c.mu.Lock()
	since, until := c.outSince, c.outUntil
	c.mu.Unlock()
	if !a.trial.Loses || time.Now().After(until) || c.succeededSince(since) {
		return false
	}
	// On Redis, a later exclusive grant or release ends staying out.
	redis := a.trial.Store.Has(stores.Volatile) && !a.trial.Store.Has(stores.Quorum)
	return !redis || !slices.ContainsFunc(a.callers, func(rival *caller) bool {
		exclusive := rival.name == c.name && (rival.mode == mutex || rival.mode == writer)
		return exclusive && slices.ContainsFunc(rival.history(), func(call result) bool {
			releasedErased := !call.granted.IsZero() && call.err != nil
			return releasedErased || call.granted.After(since)
		})
	})
}
