//go:build soak && unix

package promises

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
)

// A ledger records calls and leases by the holders' own clock, without asking the store.
type ledger struct {
	mu       sync.Mutex // guards the fields below, and the ends of the tenures
	tenures  []*tenure
	waits    []wait
	failures []failure
}

// A tenure is the time from a grant until the lease's context ended or Unlock was called.
type tenure struct {
	kind
	lease        *holdfast.Lease
	ledger       *ledger
	began, ended time.Time
}

// A wait is a call of Lock.
type wait struct {
	name         string
	began, ended time.Time
}

// A failure is an error other than ErrHeld.
type failure struct {
	at    time.Time
	err   error
	fatal bool // the promise forbids it
}

// lock returns nil if the call fails, which it must not do in so short an interruption.
func (l *ledger) lock(ctx context.Context, c *holdfast.Client, k kind) *tenure {
	began := time.Now()
	lease, err := k.lock(ctx, c)
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waits = append(l.waits, wait{k.name, began, time.Now()})
	if err != nil {
		l.failures = append(l.failures, failure{time.Now(), err, true})
		return nil
	}
	return l.begin(k, lease)
}

func (l *ledger) try(ctx context.Context, c *holdfast.Client, k kind) *tenure {
	_, try := k.calls(c)
	lease, err := try(ctx)
	l.mu.Lock()
	defer l.mu.Unlock()
	if err == nil {
		return l.begin(k, lease)
	}
	if !errors.Is(err, holdfast.ErrHeld) {
		l.failures = append(l.failures, failure{time.Now(), err, false})
	}
	return nil
}

func (l *ledger) begin(k kind, lease *holdfast.Lease) *tenure {
	t := &tenure{kind: k, lease: lease, ledger: l, began: time.Now()}
	l.tenures = append(l.tenures, t)
	context.AfterFunc(lease.Context(), t.end)
	return t
}

func (t *tenure) end() {
	t.ledger.mu.Lock()
	defer t.ledger.mu.Unlock()
	if t.ended.IsZero() {
		t.ended = time.Now()
	}
}

// unlock tolerates a release that the store did not confirm, because the client repeats that.
func (t *tenure) unlock() {
	early := t.lease.Check()
	t.end()
	err := t.lease.Unlock()
	t.ledger.mu.Lock()
	defer t.ledger.mu.Unlock()
	if early != nil {
		t.ledger.failures = append(t.ledger.failures, failure{t.ended, early, true})
	} else if err != nil {
		t.ledger.failures = append(t.ledger.failures, failure{time.Now(), err, errors.Is(err, holdfast.ErrLost)})
	}
}

func (t *tenure) excludes(u *tenure) bool {
	return t.mode != u.mode || t.mode != reader && t.mode != permit
}

// byName returns each name's tenures in the order of their grants.
func (l *ledger) byName() map[string][]*tenure {
	names := map[string][]*tenure{}
	for _, t := range l.tenures {
		names[t.name] = append(names[t.name], t)
	}
	return names
}

// checkExclusion reports second holders, and tokens that did not grow.
func (l *ledger) checkExclusion(tb testing.TB, began time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	overlaps, tokens := breaches{origin: began}, breaches{origin: began}
	for name, tenures := range l.byName() {
		for i, t := range tenures {
			for _, earlier := range tenures[:i] {
				if t.excludes(earlier) && t.began.Before(earlier.ended) {
					overlaps.add(t.began, "%s, %v before the first one's end", name, earlier.ended.Sub(t.began))
				} else if t.excludes(earlier) && t.lease.Token() <= earlier.lease.Token() {
					tokens.add(t.began, "%s has %d after %d", name, t.lease.Token(), earlier.lease.Token())
				}
			}
		}
	}
	overlaps.report(tb, "second holders")
	tokens.report(tb, "tokens that did not grow")
}

// checkProgress reports what an operation from began to ended has lost or stranded.
func (l *ledger) checkProgress(tb testing.TB, began, ended time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	lost, stranded := breaches{origin: began}, breaches{origin: began}
	for _, f := range l.failures {
		if f.fatal {
			lost.add(f.at, "%v", f.err)
		}
	}
	names := l.byName()
	for _, w := range l.waits {
		for from, to := range w.vacancies(names[w.name]) {
			interruption := min(max(ended.Sub(from), 0), longestInterruption) // A long operation has several.
			if to.Sub(from) > interruption+recoveryLimit {
				stranded.add(from, "%s had a waiter but no holder for %v", w.name, to.Sub(from))
			}
		}
	}
	lost.report(tb, "lost leases or failed waits")
	stranded.report(tb, "stranded locks")
}

// breaches collects the cases of one kind, of which a bad operation has hundreds.
type breaches struct {
	origin time.Time
	list   []string
}

func (b *breaches) add(at time.Time, format string, args ...any) {
	b.list = append(b.list, fmt.Sprintf("at %.2f s: ", at.Sub(b.origin).Seconds())+fmt.Sprintf(format, args...))
}

func (b *breaches) report(tb testing.TB, what string) {
	if n := len(b.list); n > 0 {
		tb.Errorf("%d %s, such as:\n%s", n, what, strings.Join(b.list[:min(n, 5)], "\n"))
	}
}

// vacancies returns the starts and ends of the times within w at which none of the tenures ran.
func (w wait) vacancies(tenures []*tenure) map[time.Time]time.Time {
	found, from := map[time.Time]time.Time{}, w.began
	for _, t := range tenures {
		if t.began.After(w.ended) {
			break
		}
		if t.began.After(from) {
			found[from] = t.began
		}
		if t.ended.After(from) {
			from = t.ended
		}
	}
	found[from] = w.ended
	return found
}

// cost returns the longest time after began without a grant of the busy name or of a client's
// own, and the errors of all calls.
func (l *ledger) cost(began time.Time) (pause time.Duration, failed []error) {
	for name, tenures := range l.byName() {
		if name != "busy" && !strings.HasPrefix(name, "own-") {
			continue
		}
		for i := max(slices.IndexFunc(tenures, func(t *tenure) bool { return t.began.After(began) }), 1); i < len(tenures); i++ {
			pause = max(pause, tenures[i].began.Sub(tenures[i-1].began))
		}
	}
	for _, f := range l.failures {
		failed = append(failed, f.err)
	}
	return pause, failed
}
