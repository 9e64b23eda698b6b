package line

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/internal/sqlstore"
)

// noteDelay is how long a note may take to appear after the waiter has asked for it.
const noteDelay = time.Second

// Contenders has what the contenders of one client share.
type Contenders struct {
	contendedSet

	Disconnects func() bool             // reports whether the client connects for each poll
	HurryNote   func(owner string) bool // has the owner's note written at once, and reports whether the owner waits
}

// A Contender is one owner's wait for a mutex without Fair. Each reply passes it on to the next
// request. Its mutex is acquired after that of wakeup.QueuePoller.
type Contender struct {
	client      *Contenders
	Name, Owner string
	newcomer    bool // its client has not just had a turn

	mu       sync.Mutex      // guards the fields below
	place    *sqlstore.Place // the latest; nil before the first read
	progress Progress
	length   int           // the most notes that it has found ahead
	checked  time.Time     // the latest read, or the start of the latest refused request
	latency  time.Duration // of the latest refusal
	refusals int
	noted    time.Time // when it last asked for its note to be written
	unlisted bool      // that has had no effect, so it would never get to the front
}

// New starts a wait.
func (cs *Contenders) New(r driver.Request) *Contender {
	return &Contender{client: cs, Name: r.Name, Owner: r.Owner, newcomer: !cs.hadTurn(r.Name)}
}

// For returns the state of the owner's wait, which is nil before an ordinary first request.
// The first request for a contended lock in each second must read its place.
func (cs *Contenders) For(r driver.Request, now time.Time) (c *Contender, mustRead bool) {
	if r.After == nil {
		last, contended := cs.take(r.Name)
		if !contended || last.Unix() == r.NotAfter.Unix() {
			return nil, false
		}
	} else if seen, _ := r.After.Seen.(Observation); seen.Contender != nil {
		return seen.Contender, seen.Contender.mustRead(now)
	}
	return cs.New(r), true
}

func (c *Contender) RecordRefusal(sent time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checked, c.latency = sent, time.Since(sent)
	c.refusals++
}

// Record adds a read of the place. It has the note written if a crowd lacks it, or has shortened it.
func (c *Contender) Record(place *sqlstore.Place, now time.Time) View {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.place, c.checked = place, now
	c.length = max(c.length, place.Ahead)
	c.progress.record(place.Ahead, place.Row, now)
	c.client.recordLine(c.Name, c.length)

	overdue := now.Sub(c.noted) >= noteDelay
	c.unlisted = place.Arrival == 0 && !c.noted.IsZero() && overdue
	v := c.viewLocked(now)
	mayRestore := place.Arrival > 0 && !c.client.Disconnects()
	needsNote := v.crowd || mayRestore
	writeDue := needsNote && !place.Counts && overdue
	if writeDue && c.client.HurryNote(c.Owner) {
		c.noted = now
	}
	return v
}

func (c *Contender) viewLocked(now time.Time) View {
	v := c.progress.view(now)
	// A line of clients that poll once a second would hardly move.
	v.crowd = c.length >= crowdSize && !c.unlisted && !c.client.Disconnects()
	v.junior = c.place != nil && c.place.Seniority > seniority
	v.latency = c.latency
	return v
}

// ForgetLine makes the owner race until it can read its place again.
func (c *Contender) ForgetLine() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.length = 0
	c.client.recordLine(c.Name, 0)
}

// mustRead reports whether a request must read the place first.
func (c *Contender) mustRead(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.checked.Unix() != now.Unix() || c.viewLocked(now).junior
}

// StandsInLine reports whether the owner should read its place instead of watching the lock.
func (c *Contender) StandsInLine() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasNote := c.place != nil && c.place.Arrival > 0
	if c.newcomer && !hasNote && c.refusals <= newcomerRaces {
		return false
	}
	if c.place == nil {
		return c.client.crowdAt(c.Name) > 0 && !c.client.Disconnects()
	}
	return !c.viewLocked(time.Now()).races()
}

// Passed returns the latest place of an owner that has got the lock, if those ahead seem to have
// failed. Otherwise it returns nil.
func (c *Contender) Passed() *sqlstore.Place {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.viewLocked(c.checked)
	if !v.crowd || c.place.Arrival == 0 {
		return nil
	}
	leftUnused := v.Distance >= racers && v.unused() >= v.grace()
	// One failed racer delays nobody, until its note is so old that all give way to it. With
	// two failed waiters, this rule gives 101 grants a second in place of 94.
	leftBehind := v.Distance < racers && c.place.Seniority > seniority/3
	if leftUnused || leftBehind || v.stuck() {
		return c.place
	}
	return nil
}

// Busy returns the reply for a live, exclusive hold.
func (c *Contender) Busy(row sqlstore.Row) *driver.Busy {
	seen := Observation{Token: row.Token, State: row.State, At: time.Now(), Contender: c}
	busy, _ := row.Refusal(driver.Mutex, seen).(*driver.Busy)
	return busy
}
