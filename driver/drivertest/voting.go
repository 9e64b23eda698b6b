package drivertest

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var voting = promise{"voting", []rule{
	{"exact", "a grant has the token that was proposed, and the next one of Try is greater", voteExact},
	{"outdated", "a token that is not greater than the latest is refused with the latest, and takes nothing", voteOutdated},
	{"raise", "an owner that has the name raises its token, and never goes back", voteRaise},
	{"again", "a repeated Propose finds the same hold and shortens nothing", voteAgain},
	{"busy", "whoever else has the name keeps the owner out, and Busy tells the latest token", voteBusy},
	{"too-late", "a Propose that arrives after its NotAfter takes nothing", voteTooLate},
	{"repair", "with Repair an owner takes a free name whatever its latest token, which stays", voteRepair},
	{"repair-busy", "Repair takes the name from nobody", voteRepairBusy},
	{"mark", "Standing tells a mark that no token granted for any name exceeds", voteMark},
	{"quarantine", "after a restart the node votes for nobody until it is admitted in this run", voteQuarantine},
	{"due", "the first end of a quarantine that is noted stands, until the next restart", voteDue},
	{"survivors", "in quarantine, holds that are still there are renewed and released", voteSurvivors},
	{"forgets", "a node that lost its data says that it is new", voteForgets},
	{"floor", "an admitted node accepts only tokens above its floor, for any name", voteFloor},
}}

// voter returns c as a node that votes, or skips the case.
func (c *client) voter() driver.Proposer {
	c.e.Helper()
	p, ok := c.Store.(driver.Proposer)
	if !ok {
		c.e.Skipf("not applicable: %T is no driver.Proposer", c.Store)
	}
	s := c.standing()
	if s.Unfit != "" {
		c.e.Skipf("not applicable: %s", s.Unfit)
	}
	if !s.Voting {
		c.admit(s.Run, 0)
	}
	return p
}

func (c *client) standing() driver.Standing {
	c.e.Helper()
	s, err := c.Store.(driver.Proposer).Standing(c.e.ctx)
	if err != nil {
		c.e.fatal("Standing failed: %v", err)
	}
	return s
}

func (c *client) admit(run string, floor int64) {
	c.e.Helper()
	if err := c.Store.(driver.Proposer).Admit(c.e.ctx, run, floor); err != nil {
		c.e.fatal("Admit failed: %v", err)
	}
}

// restart begins a new run of the place. It returns a client whose connections
// are new, with the standing that the node had and the one that it has.
func (e *env) restart(forget bool) (c *client, before, after driver.Standing) {
	e.Helper()
	if e.harness.Restart == nil {
		e.Skip("not applicable: the store cannot restart here (Harness.Restart)")
	}
	before = e.client().standing()
	e.harness.Restart(forget)
	c = e.client()
	return c, before, c.standing()
}

// proposal asks for name with a new owner.
func (c *client) proposal(name string, token int64) driver.Proposal {
	return driver.Proposal{Request: c.request(name, c.e.long), Token: token}
}

// proposes sends p, which must be granted.
func (c *client) proposes(p driver.Proposal) *grant {
	c.e.Helper()
	var g driver.Grant
	var err error
	at := during(func() { g, err = c.Store.(driver.Proposer).Propose(c.e.ctx, p) })
	if err != nil {
		c.e.fatal("Propose of token %d failed: %v", p.Token, err)
	}
	if g.Hold.Token != p.Token || g.First != p.Token || g.Last != p.Token || g.Hold.Owner != p.Owner {
		c.e.broken("Propose of token %d was granted as %+v", p.Token, g)
	}
	return &grant{g, at}
}

// outdated sends p, which must be refused for its token.
func (c *client) outdated(p driver.Proposal, latest int64) {
	c.e.Helper()
	g, err := c.Store.(driver.Proposer).Propose(c.e.ctx, p)
	var o *driver.Outdated
	switch {
	case err == nil:
		c.e.broken("token %d was granted after %d: %+v", p.Token, latest, g)
	case !errors.As(err, &o):
		c.e.broken("token %d after %d was answered %v", p.Token, latest, err)
	case o.Last != latest:
		c.e.broken("the latest token was said to be %d, it is %d", o.Last, latest)
	}
}

// top is a token far above those that a store could choose by itself.
const top int64 = 1 << 52

func voteExact(e *env) {
	name, other := e.name(), e.client()
	e.first.voter()
	for token := top; token < top+5; token++ {
		g := e.first.proposes(e.first.proposal(name, token))
		e.first.renewed(g.Hold, e.long)
		e.first.end(g.Hold)
	}
	e.after(other.take(name, e.long), top+4)
}

func voteOutdated(e *env) {
	name, other := e.name(), e.client()
	e.first.voter()
	p := e.first.proposal(name, top)
	g := e.first.proposes(p)
	e.first.end(g.Hold)
	other.outdated(other.proposal(name, top), top)
	other.outdated(other.proposal(name, top-1), top)
	e.first.outdated(p, top) // it arrives a second time
	other.proposes(other.proposal(name, top+1))
}

func voteRaise(e *env) {
	name, other := e.name(), e.client()
	e.first.voter()
	p := e.first.proposal(name, top)
	e.first.proposes(p)
	p.Token = top + 7
	g := e.first.proposes(p)
	p.Token = top
	e.first.outdated(p, top+7)
	other.heldBy(name, p.Owner)
	e.first.end(g.Hold)
	other.outdated(other.proposal(name, top+7), top+7)
}

func voteAgain(e *env) {
	name, other := e.name(), e.client()
	e.first.voter()
	p := e.first.proposal(name, top)
	g := e.first.proposes(p)
	p.TTL = e.unit
	again := e.first.proposes(p)
	if !e.same(again.at.plus(again.Validity.TTL), g.at.plus(e.long)) {
		e.broken("its end is %s", apart(again.at.plus(again.Validity.TTL), g.at.plus(e.long)))
	}
	if b := other.heldBy(name, p.Owner); !e.same(b.end(), g.at.plus(e.long)) {
		e.broken("others are told an end that is %s", apart(b.end(), g.at.plus(e.long)))
	}
}

// kept sends p, which must be answered Busy by owner.
func (c *client) kept(p driver.Proposal, owner string, latest int64) {
	c.e.Helper()
	g, err := c.Store.(driver.Proposer).Propose(c.e.ctx, p)
	var b *driver.Busy
	switch {
	case err == nil:
		c.e.broken("a name that %q has was granted: %+v", owner, g)
	case !errors.As(err, &b) || b.Owner != owner:
		c.e.broken("of a name that %q has it was told %v", owner, err)
	case b.Token != latest:
		c.e.broken("Busy.Token is %d, the latest token %d", b.Token, latest)
	}
}

func voteBusy(e *env) {
	name, other := e.name(), e.client()
	e.first.voter()
	g := e.first.proposes(e.first.proposal(name, top))
	other.kept(other.proposal(name, top+1), g.Hold.Owner, top)
	other.kept(other.proposal(name, top-1), g.Hold.Owner, top)
	e.first.rest(g.Hold, e.long)
	other.kept(other.proposal(name, top+1), g.Hold.Owner, top)
}

func voteTooLate(e *env) {
	e.notAfter()
	name, other := e.name(), e.client()
	e.first.voter()
	p := e.first.proposal(name, top)
	p.NotAfter = time.Now().Add(-e.unit)
	if g, err := e.first.Store.(driver.Proposer).Propose(e.ctx, p); err == nil {
		e.fatal("it was granted: %+v", g)
	}
	other.proposes(other.proposal(name, top))
}

func voteRepair(e *env) {
	name, other := e.name(), e.client()
	e.first.voter()
	e.first.end(e.first.proposes(e.first.proposal(name, top)).Hold)
	p := other.proposal(name, top-5)
	p.Repair = true
	g := other.proposes(p)
	other.renewed(g.Hold, e.long)
	other.proposes(p) // it arrives a second time
	other.end(g.Hold)
	e.first.outdated(e.first.proposal(name, top), top)
}

func voteRepairBusy(e *env) {
	name, other := e.name(), e.client()
	e.first.voter()
	g := e.first.proposes(e.first.proposal(name, top))
	p := other.proposal(name, top+1)
	p.Repair = true
	other.kept(p, g.Hold.Owner, top)
	e.first.renewed(g.Hold, e.long)
}

func voteMark(e *env) {
	other := e.client()
	e.first.voter()
	for _, token := range []int64{top, top + 9, top + 3} {
		e.first.proposes(e.first.proposal(e.name(), token))
	}
	a, b := e.first.standing(), other.standing()
	if a.Mark < top+9 || a.Mark > top+9+1_000_000 || b.Mark != a.Mark || a.New {
		e.broken("after %d it is %+v, and of another client %+v", top+9, a, b)
	}
	if a.Run == "" || a.Run != b.Run || !a.Voting || a.Clock.IsZero() {
		e.broken("of one run the clients are told %+v and %+v", a, b)
	}
}

// quarantined fails unless name is refused for that reason.
func (c *client) quarantined(name string) {
	c.e.Helper()
	for _, repair := range []bool{false, true} {
		p := c.proposal(name, top+100)
		p.Repair = repair
		g, err := c.Store.(driver.Proposer).Propose(c.e.ctx, p)
		if !errors.Is(err, driver.ErrQuarantine) || !errors.Is(err, driver.ErrRefused) || !errors.Is(err, driver.ErrTemporary) {
			c.e.broken("Propose (repair: %v) was answered %+v, %v; want %v, refused for now", repair, g, err, driver.ErrQuarantine)
		}
	}
}

func voteQuarantine(e *env) {
	name := e.name()
	e.first.voter()
	c, before, after := e.restart(false)
	if after.Voting || after.Run == before.Run {
		e.broken("it was %+v and is %+v", before, after)
	}
	c.quarantined(name)
	c.admit(before.Run, top) // sent before the restart
	c.quarantined(name)
	c.admit(after.Run, 0)
	c.proposes(c.proposal(name, top))
}

func voteDue(e *env) {
	e.first.voter()
	due := time.Now().Add(time.Hour).Truncate(time.Second)
	notes := func(c *client, run string, due time.Time) driver.Standing {
		if err := c.Store.(driver.Proposer).Quarantine(e.ctx, run, due); err != nil {
			e.fatal("Quarantine failed: %v", err)
		}
		return c.standing()
	}
	if s := notes(e.first, e.first.standing().Run, due); !s.Voting {
		e.broken("it ended the vote of a node: %+v", s)
	}
	c, before, after := e.restart(false)
	if s := notes(c, before.Run, due); !s.Due.IsZero() {
		e.broken("a note of the run before stands: %+v", s)
	}
	notes(c, after.Run, due)
	if s := notes(c, after.Run, due.Add(-time.Minute)); !s.Due.Equal(due) || s.Voting || s.Run != after.Run {
		e.broken("after notes of %v and a minute less it is %+v", due, s)
	}
	if c, _, s := e.restart(false); !s.Due.IsZero() {
		e.broken("the note outlived a restart: %+v", c.standing())
	}
}

func voteSurvivors(e *env) {
	name := e.name()
	e.first.voter()
	g := e.first.proposes(e.first.proposal(name, top))
	c, _, _ := e.restart(false)
	if b := c.sees(name); b == nil || b.Owner != g.Hold.Owner {
		e.Skip("not applicable: a restart leaves no holds")
	}
	c.renewed(g.Hold, e.long)
	c.end(g.Hold)
}

func voteForgets(e *env) {
	name := e.name()
	e.first.voter()
	e.first.proposes(e.first.proposal(name, top))
	c, _, s := e.restart(true)
	if !s.New || s.Voting || s.Mark != 0 {
		e.broken("it is %+v", s)
	}
	c.quarantined(name)
}

func voteFloor(e *env) {
	name := e.name()
	e.first.voter()
	c, _, s := e.restart(true)
	c.admit(s.Run, top)
	c.admit(s.Run, top+50) // it votes already
	c.outdated(c.proposal(name, top), top)
	c.outdated(c.proposal(e.name(), top-1), top)
	if s := c.standing(); s.Mark != top || !s.Voting {
		e.broken("admitted with %d it is %+v", top, s)
	}
	c.proposes(c.proposal(name, top+1))
	c.outdated(c.proposal(e.name(), top), top)
}
