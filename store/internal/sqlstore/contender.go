package sqlstore

import (
	"sync"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// noteDelay is how long a note may take to appear after the waiter has asked for it.
const noteDelay = time.Second

// contenders has what the contenders of one client share.
type contenders struct {
	contendedSet

	disconnects func() bool             // reports whether the client connects for each poll
	hurryNote   func(owner string) bool // has the owner's note written at once, and reports whether the owner waits
}

// A contender is one owner's wait for a mutex without Fair. Each reply passes it on to the next
// request. Its mutex is acquired after queuePoller.mu.
type contender struct {
	client      *contenders
	name, owner string
	newcomer    bool // its client has not just had a turn

	mu       sync.Mutex // guards the fields below
	place    *Place     // the latest; nil before the first read
	progress progress
	length   int           // the most notes that it has found ahead
	checked  time.Time     // the latest read, or the start of the latest refused request
	latency  time.Duration // of the latest refusal
	refusals int
	noted    time.Time // when it last asked for its note to be written
	unlisted bool      // that has had no effect, so it would never get to the front
}

// newContender starts a wait.
func (cs *contenders) newContender(r driver.Request) *contender {
	return &contender{client: cs, name: r.Name, owner: r.Owner, newcomer: !cs.hadTurn(r.Name)}
}

// contenderFor returns the state of the owner's wait, which is nil before an ordinary first request.
// The first request for a contended lock in each second must read its place.
func (cs *contenders) contenderFor(r driver.Request, now time.Time) (c *contender, mustRead bool) {
	if r.After == nil {
		last, contended := cs.take(r.Name)
		if !contended || last.Unix() == r.NotAfter.Unix() {
			return nil, false
		}
	} else if seen, _ := r.After.Seen.(observation); seen.contender != nil {
		return seen.contender, seen.contender.mustRead(now)
	}
	return cs.newContender(r), true
}

func (c *contender) recordRefusal(sent time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.checked, c.latency = sent, time.Since(sent)
	c.refusals++
}

// record adds a read of the place. It has the note written if a crowd lacks it, or has shortened it.
func (c *contender) record(place *Place, now time.Time) view {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.place, c.checked = place, now
	c.length = max(c.length, place.Ahead)
	c.progress.record(place.Ahead, place.Row, now)
	c.client.recordLine(c.name, c.length)

	overdue := now.Sub(c.noted) >= noteDelay
	c.unlisted = place.Arrival == 0 && !c.noted.IsZero() && overdue
	v := c.viewLocked(now)
	mayRestore := place.Arrival > 0 && !c.client.disconnects()
	needsNote := v.crowd || mayRestore
	writeDue := needsNote && !place.Counts && overdue
	if writeDue && c.client.hurryNote(c.owner) {
		c.noted = now
	}
	return v
}

func (c *contender) viewLocked(now time.Time) view {
	v := c.progress.view(now)
	// A line of clients that poll once a second would hardly move.
	v.crowd = c.length >= crowdSize && !c.unlisted && !c.client.disconnects()
	v.junior = c.place != nil && c.place.Seniority > seniority
	v.latency = c.latency
	return v
}

// forgetLine makes the owner race until it can read its place again.
func (c *contender) forgetLine() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.length = 0
	c.client.recordLine(c.name, 0)
}

// mustRead reports whether a request must read the place first.
func (c *contender) mustRead(now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.checked.Unix() != now.Unix() || c.viewLocked(now).junior
}

// standsInLine reports whether the owner should read its place instead of watching the lock.
func (c *contender) standsInLine() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	hasNote := c.place != nil && c.place.Arrival > 0
	if c.newcomer && !hasNote && c.refusals <= newcomerRaces {
		return false
	}
	if c.place == nil {
		return c.client.crowdAt(c.name) > 0 && !c.client.disconnects()
	}
	return !c.viewLocked(time.Now()).races()
}

// passed returns the latest place of an owner that has got the lock, if those ahead seem to have
// failed. Otherwise it returns nil.
func (c *contender) passed() *Place {
	c.mu.Lock()
	defer c.mu.Unlock()
	v := c.viewLocked(c.checked)
	if !v.crowd || c.place.Arrival == 0 {
		return nil
	}
	leftUnused := v.distance >= racers && v.unused() >= v.grace()
	// One failed racer delays nobody, until its note is so old that all give way to it.
	leftBehind := v.distance < racers && c.place.Seniority > seniority/3
	if leftUnused || leftBehind || v.stuck() {
		return c.place
	}
	return nil
}

// busy returns the reply for a live, exclusive hold.
func (c *contender) busy(row Row) *driver.Busy {
	seen := observation{token: row.Token, state: row.State, at: time.Now(), contender: c}
	busy, _ := row.refusal(driver.Mutex, seen).(*driver.Busy)
	return busy
}
