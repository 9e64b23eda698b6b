package drillcmd

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A ledger judges requests and leases as they happen. It keeps counts, and only the live leases.
type ledger struct {
	mu     sync.Mutex // guards all fields, and the accounts and tenures
	health health
	names  map[string]*account
	tally  tally
	events []event // those that have not been printed

	began      time.Time
	openAtEnd  *interruption // the one that was open when the drill's time was up, or nil
	openAtStop bool          // it was still open when the workload stopped
	unfinished bool          // requests still failed then
	unsettled  bool          // the workload stopped too soon after an interruption
}

// An account is the state of one name.
type account struct {
	live      []*tenure
	token     int64     // of the latest grants
	changed   time.Time // when a lease last began or ended
	stayOut   time.Time // a waiter stays out until then
	suspect   string    // the fingerprint of a hold that was found once without a live lease
	strandsAt time.Time // since when the name is stranded, or zero
}

// A tenure is a lease on the ledger.
type tenure struct {
	lease   *holdfast.Lease
	doubled bool // it has had a second holder
	lost    bool
}

// A tally has the counts of a drill.
type tally struct {
	leases, secondHolders, tokensBack int

	erased  int // leases that the store no longer had, although their time was not up
	expired int // leases that could not be renewed in time
	inStall int // leases that expired because of a stall

	guarded bool // the store has refused grants for a time, so that holders could return

	stranded      int
	longestStrand time.Duration
	session       time.Duration // the timeout of the store's sessions, or 0
}

func newLedger() *ledger {
	l := &ledger{names: map[string]*account{}}
	l.open(plan{}) // The first client, which tells the type of the store, already needs an observer.
	return l
}

// enter locks the ledger and reads the clock. The caller defers the result.
func (l *ledger) enter() (leave func()) {
	l.mu.Lock()
	l.health.readClock()
	return l.mu.Unlock
}

// open begins the records. It forgets the time that connecting took.
func (l *ledger) open(p plan) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.began = clock.SuspendAware().Now()
	l.health = health{plan: p, emit: l.emit, now: l.began, inFlight: map[*request]struct{}{}}
	l.events = nil
	for _, name := range p.names() {
		l.names[name] = &account{changed: l.began}
	}
}

func (l *ledger) emit(e event) {
	e.Time = time.Now().Add(-e.ago)
	l.events = append(l.events, e)
}

func (l *ledger) takeEvents() (events []event) {
	defer l.enter()()
	events, l.events = l.events, nil
	return events
}

func (l *ledger) counts() tally {
	defer l.enter()()
	return l.tally
}

func (l *ledger) review() {
	defer l.enter()()
	l.health.review()
}

// call records how the store serves the request that f sends.
func (l *ledger) call(ctx context.Context, timed bool, f func() error) error {
	leave := l.enter()
	r := l.health.send(timed)
	leave()
	err := f()
	defer l.enter()()
	if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		delete(l.health.inFlight, r)
	} else {
		l.health.receive(r, err)
		failed := isFailure(err) && !errors.Is(err, driver.ErrQuarantine)
		if l.openAtStop && failed {
			l.unfinished = true
		}
	}
	return err
}

// observe is the clients' observer. It records what happens outside the workers' calls.
func (l *ledger) observe(_ context.Context, e holdfast.Event) {
	switch e.Kind {
	case holdfast.AcquireFailed, holdfast.RenewalFailed:
		defer l.enter()()
		r := lockerr.RecoveryOf(e.Err)
		if r == nil || l.tally.leases > 0 { // A new Redis pauses before its first grant.
			l.health.hear(e.Err)
		}
		if r != nil {
			l.health.noteRecovery(time.Until(r.End))
			l.tally.guarded = l.tally.leases > 0
		}
	case holdfast.StayingOut:
		defer l.enter()()
		a := l.names[e.Name]
		if a.stayOut.Before(l.health.now) {
			l.emit(event{Event: "staying_out", Name: e.Name, Message: "the store lost a lock, so its waiters stay out until its holder must have stopped"})
		}
		a.stayOut = clock.Later(a.stayOut, l.health.now.Add(time.Until(e.Until)))
	}
}

// floor returns the token that a grant must exceed if it is requested now.
func (l *ledger) floor(name string) int64 {
	defer l.enter()()
	return l.names[name].token
}

// begin records a grant.
func (l *ledger) begin(lease *holdfast.Lease, floor int64) *tenure {
	defer l.enter()()
	a := l.names[lease.Name()]
	for _, other := range a.live {
		// The new lease was valid before the first check, so the second one proves an overlap.
		overlaps := other.lease.Check() == nil && lease.Check() == nil
		if overlaps && !other.doubled {
			other.doubled = true
			l.tally.secondHolders++
			l.emit(event{Event: "second_holder", Name: lease.Name(), Message: "a second client got a lock that was held"})
		}
	}
	if lease.Token() <= floor {
		l.tally.tokensBack++
		l.emit(event{Event: "token_back", Name: lease.Name(), Message: fmt.Sprintf("a token went back from %d to %d", floor, lease.Token())})
		a.token = 0 // The grants that follow from this one are no further findings.
	}
	a.token = max(a.token, lease.Token())
	l.endStrand(a)
	t := &tenure{lease: lease}
	a.live = append(a.live, t)
	a.changed = l.health.now
	l.tally.leases++
	l.tally.session = lease.SessionTimeout()
	return t
}

// noteLoss counts the lease as lost if err says so.
func (l *ledger) noteLoss(t *tenure, err error) {
	defer l.enter()()
	if t.lost || !errors.Is(err, holdfast.ErrLost) {
		return
	}
	t.lost = true
	var cause string
	switch {
	case time.Now().Before(t.lease.Deadline()):
		l.tally.erased++
		cause = "the store no longer had it"
	case l.health.causedByStall(l.health.plan.ttl):
		l.tally.inStall++
		return
	default:
		l.tally.expired++
		cause = "it could not be renewed in time"
	}
	l.emit(event{Event: "lost", Name: t.lease.Name(), Message: "a lease was lost", Error: err.Error(), cause: cause})
}

// end records that Unlock has returned.
func (l *ledger) end(t *tenure) {
	defer l.enter()()
	a := l.names[t.lease.Name()]
	a.live = slices.DeleteFunc(a.live, func(other *tenure) bool { return other == t })
	a.changed = l.health.now
}

// isHeld reports whether the name has a valid lease.
func (l *ledger) isHeld(name string) bool {
	defer l.enter()()
	return slices.ContainsFunc(l.names[name].live, func(t *tenure) bool { return t.lease.Check() == nil })
}

// mayBeStranded reports whether the store should have freed the name by now.
func (l *ledger) mayBeStranded(name string) bool {
	defer l.enter()()
	return l.isOverdue(l.names[name])
}

func (l *ledger) isOverdue(a *account) bool {
	return len(a.live) == 0 && l.health.now.Sub(l.freeSince(a)) >= recoveryLimit
}

// freeSince returns since when nothing has kept the clients from the name, if it has no lease.
func (l *ledger) freeSince(a *account) time.Time {
	return clock.Later(l.health.calmSince(), clock.Later(a.changed, a.stayOut))
}

// noteHold records the fingerprint of the drill's hold that the store has for the name, or "".
// A hold must be seen twice, because its grant may be on its way.
func (l *ledger) noteHold(name, fingerprint string) {
	defer l.enter()()
	a := l.names[name]
	switch {
	case fingerprint == "":
		l.endStrand(a)
	case !l.isOverdue(a), !a.strandsAt.IsZero():
	case a.suspect != fingerprint:
		a.suspect = fingerprint
	default:
		a.strandsAt = l.freeSince(a)
		l.tally.stranded++
		l.emit(event{Event: "stranded", Name: name, Message: fmt.Sprintf("the store keeps %q, whose lease has ended", name)})
	}
}

func (l *ledger) endStrand(a *account) {
	if !a.strandsAt.IsZero() {
		l.tally.longestStrand = max(l.tally.longestStrand, l.health.now.Sub(a.strandsAt))
	}
	a.suspect, a.strandsAt = "", time.Time{}
}

// isSettled reports whether the consequences of the last interruption have had time to show.
func (l *ledger) isSettled() bool {
	defer l.enter()()
	return l.health.open == nil && l.health.now.Sub(l.health.troubleAt) >= l.health.plan.settle()
}

// noteEnd records that the drill's time is up. An interruption that begins later had no time to
// finish, and so does not count as unfinished.
func (l *ledger) noteEnd() {
	defer l.enter()()
	l.openAtEnd = l.health.open
}

// noteStop records whether that interruption goes on. If so, some pulse fails in each beat, or a
// request hangs. Only its outcome tells that from a slow one, so call judges it.
func (l *ledger) noteStop() {
	settled := l.isSettled()
	defer l.enter()()
	h := &l.health
	l.unsettled = !settled // Nothing is checked while the last requests end.
	l.openAtStop = h.open != nil && h.open == l.openAtEnd
	l.unfinished = l.openAtStop && h.now.Sub(h.troubleAt) <= h.plan.beat+tick
}

// result returns the findings.
func (l *ledger) result() result {
	settled := l.isSettled()
	defer l.enter()()
	h := &l.health
	r := result{
		ttl: h.plan.ttl, length: h.now.Sub(l.began), interruptions: h.interruptions, longestPause: h.longest,
		stalled: h.stalled, blurred: h.blurred, quarantined: !h.quarantine.IsZero(), unsettled: l.unsettled || !settled,
		unfinished: l.unfinished, stillQuarantined: h.now.Sub(h.quarantine) < recoveryLimit, prefix: h.plan.prefix,
		noConnection: h.noConnection, store: h.plan.store,
	}
	r.starved = !h.stallAt.IsZero() || h.stalled > r.length/10
	if h.interruptions > 0 && h.open == nil {
		r.sinceRecovery = h.now.Sub(h.troubleAt)
	}
	for _, a := range l.names {
		r.stillStranded = r.stillStranded || !a.strandsAt.IsZero()
		l.endStrand(a)
	}
	r.tally = l.tally
	r.leftLocks = r.stillStranded || h.open != nil
	return r
}
