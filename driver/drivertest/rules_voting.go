package drivertest

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var voting = promise{"voting", []rule{
	{"exact", "Propose grants exactly the proposed token, and a later Try returns a greater one", voteExact},
	{"outdated", "a Propose whose token does not exceed the latest token returns Outdated and acquires nothing", voteOutdated},
	{"raise", "the holder can raise its token but cannot lower it", voteRaise},
	{"again", "a repeated Propose returns the same hold and does not shorten it", voteAgain},
	{"busy", "Propose on another owner's lock returns Busy with the latest token", voteBusy},
	{"too-late", "a Propose that arrives after its NotAfter acquires nothing", voteTooLate},
	{"repair", "a Propose with Repair acquires a free lock with an old token, which Inspect reports, and does not lower the latest token", voteRepair},
	{"repair-busy", "a Propose with Repair does not replace another owner's hold", voteRepairBusy},
	{"mark", "Standing.Mark is at least the highest token granted for any lock", voteMark},
	{"quarantine", "a restarted node refuses proposals until it is admitted with its new Standing.Run", voteQuarantine},
	{"due", "the first Quarantine call sets Standing.Due, which is then fixed until the next restart", voteDue},
	{"survivors", "holds that survive a restart can be renewed and released during quarantine", voteSurvivors},
	{"forgets", "a node that lost its data reports Standing.New", voteDataLoss},
	{"floor", "an admitted node accepts only tokens above its floor, for every lock", voteFloor},
}}

// ensureVoting admits the node if it is in quarantine. It skips the case if the
// store cannot be a quorum node.
func (c *client) ensureVoting() driver.Proposer {
	c.e.Helper()
	p, ok := c.Store.(driver.Proposer)
	if !ok {
		c.e.Skipf("not applicable: %T does not implement driver.Proposer", c.Store)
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
		c.e.fatalf("Standing failed: %v", err)
	}
	return s
}

func (c *client) admit(run string, floor int64) {
	c.e.Helper()
	if err := c.Store.(driver.Proposer).Admit(c.e.ctx, run, floor); err != nil {
		c.e.fatalf("Admit failed: %v", err)
	}
}

// restart restarts the backend. It returns a client with fresh connections, and
// the node's Standing before and after the restart.
func (e *env) restart(forget bool) (c *client, before, after driver.Standing) {
	e.Helper()
	if e.harness.Restart == nil {
		e.Skip("not applicable: Harness.Restart is nil")
	}
	before = e.newClient().standing()
	e.harness.Restart(forget)
	c = e.newClient()
	return c, before, c.standing()
}

// newProposal returns a proposal for name with a new owner ID.
func (c *client) newProposal(name string, token int64) driver.Proposal {
	return driver.Proposal{Request: c.newRequest(name, c.e.longTTL), Token: token}
}

// mustPropose sends p and expects a grant.
func (c *client) mustPropose(p driver.Proposal) *grant {
	c.e.Helper()
	var g driver.Grant
	var err error
	at := timed(func() { g, err = c.Store.(driver.Proposer).Propose(c.e.ctx, p) })
	if err != nil {
		c.e.fatalf("Propose of token %d failed: %v", p.Token, err)
	}
	if g.Hold.Token != p.Token || g.First != p.Token || g.Last != p.Token || g.Hold.Owner != p.Owner {
		c.e.errorf("Propose of token %d returned %+v, want the proposed token and owner", p.Token, g)
	}
	return &grant{g, at}
}

// checkOutdated checks that p is refused as Outdated with the given latest
// token.
func (c *client) checkOutdated(p driver.Proposal, latest int64) {
	c.e.Helper()
	g, err := c.Store.(driver.Proposer).Propose(c.e.ctx, p)
	var o *driver.Outdated
	switch {
	case err == nil:
		c.e.errorf("Propose of token %d after token %d returned %+v, want Outdated", p.Token, latest, g)
	case !errors.As(err, &o):
		c.e.errorf("Propose of token %d after token %d returned %v, want Outdated", p.Token, latest, err)
	case o.Last != latest:
		c.e.errorf("Outdated.Last is %d, want %d", o.Last, latest)
	}
}

// highToken is far above any token that a store would choose itself.
const highToken int64 = 1 << 52

func voteExact(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	for token := highToken; token < highToken+5; token++ {
		g := e.first.mustPropose(e.first.newProposal(name, token))
		e.first.mustRenew(g.Hold, e.longTTL)
		e.first.mustRelease(g.Hold)
	}
	e.checkTokenAbove(other.mustAcquire(name, e.longTTL), highToken+4)
}

func voteOutdated(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	p := e.first.newProposal(name, highToken)
	g := e.first.mustPropose(p)
	e.first.mustRelease(g.Hold)
	other.checkOutdated(other.newProposal(name, highToken), highToken)
	other.checkOutdated(other.newProposal(name, highToken-1), highToken)
	e.first.checkOutdated(p, highToken) // a duplicate of the released proposal
	other.mustPropose(other.newProposal(name, highToken+1))
}

func voteRaise(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	p := e.first.newProposal(name, highToken)
	e.first.mustPropose(p)
	p.Token = highToken + 7
	g := e.first.mustPropose(p)
	p.Token = highToken
	e.first.checkOutdated(p, highToken+7)
	other.mustBeHeldBy(name, p.Owner)
	e.first.mustRelease(g.Hold)
	other.checkOutdated(other.newProposal(name, highToken+7), highToken+7)
}

func voteAgain(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	p := e.first.newProposal(name, highToken)
	g := e.first.mustPropose(p)
	p.TTL = e.unit
	again := e.first.mustPropose(p)
	if !e.overlaps(again.at.add(again.Validity.TTL), g.at.add(e.longTTL)) {
		e.errorf("the second grant's Validity ends %s", formatOffset(again.at.add(again.Validity.TTL), g.at.add(e.longTTL)))
	}
	if b := other.mustBeHeldBy(name, p.Owner); !e.overlaps(b.expiry(), g.at.add(e.longTTL)) {
		e.errorf("Busy.Left puts the expiry %s", formatOffset(b.expiry(), g.at.add(e.longTTL)))
	}
}

// checkProposeBusy checks that p gets Busy with the given owner and latest
// token.
func (c *client) checkProposeBusy(p driver.Proposal, owner string, latest int64) {
	c.e.Helper()
	g, err := c.Store.(driver.Proposer).Propose(c.e.ctx, p)
	var b *driver.Busy
	switch {
	case err == nil:
		c.e.errorf("Propose on a lock held by %q returned %+v, want Busy", owner, g)
	case !errors.As(err, &b) || b.Owner != owner:
		c.e.errorf("Propose on a lock held by %q returned %v, want Busy with that owner", owner, err)
	case b.Token != latest:
		c.e.errorf("Busy.Token is %d, want the latest token %d", b.Token, latest)
	}
}

func voteBusy(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	g := e.first.mustPropose(e.first.newProposal(name, highToken))
	other.checkProposeBusy(other.newProposal(name, highToken+1), g.Hold.Owner, highToken)
	other.checkProposeBusy(other.newProposal(name, highToken-1), g.Hold.Owner, highToken)
	e.first.releaseWithRest(g.Hold, e.longTTL)
	other.checkProposeBusy(other.newProposal(name, highToken+1), g.Hold.Owner, highToken)
}

func voteTooLate(e *env) {
	e.skipIfDirect()
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	p := e.first.newProposal(name, highToken)
	p.NotAfter = time.Now().Add(-e.unit)
	if g, err := e.first.Store.(driver.Proposer).Propose(e.ctx, p); err == nil {
		e.fatalf("the late Propose was granted: %+v", g)
	}
	other.mustPropose(other.newProposal(name, highToken))
}

func voteRepair(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	e.first.mustRelease(e.first.mustPropose(e.first.newProposal(name, highToken)).Hold)
	p := other.newProposal(name, highToken-5)
	p.Repair = true
	g := other.mustPropose(p)
	other.mustRenew(g.Hold, e.longTTL)
	other.mustPropose(p) // a duplicate
	if h := e.first.inspectOne(name); h.Token != p.Token {
		e.errorf("Inspect returned token %d for the repaired hold, want its own, %d", h.Token, p.Token)
	}
	other.mustRelease(g.Hold)
	e.first.checkOutdated(e.first.newProposal(name, highToken), highToken)
}

func voteRepairBusy(e *env) {
	name, other := e.newName(), e.newClient()
	e.first.ensureVoting()
	g := e.first.mustPropose(e.first.newProposal(name, highToken))
	p := other.newProposal(name, highToken+1)
	p.Repair = true
	other.checkProposeBusy(p, g.Hold.Owner, highToken)
	e.first.mustRenew(g.Hold, e.longTTL)
}

func voteMark(e *env) {
	other := e.newClient()
	e.first.ensureVoting()
	for _, token := range []int64{highToken, highToken + 9, highToken + 3} {
		e.first.mustPropose(e.first.newProposal(e.newName(), token))
	}
	a, b := e.first.standing(), other.standing()
	if a.Mark < highToken+9 || a.Mark > highToken+9+1_000_000 || b.Mark != a.Mark || a.New || a.Unused {
		e.errorf("after token %d, two clients got %+v and %+v; want New false and equal marks at most 1000000 above that token", highToken+9, a, b)
	}
	if a.Run == "" || a.Run != b.Run || !a.Voting || a.Clock.IsZero() {
		e.errorf("two clients got %+v and %+v; want the same non-empty Run, Voting true and a non-zero Clock", a, b)
	}
}

// checkQuarantined checks that proposals for name return ErrQuarantine.
func (c *client) checkQuarantined(name string) {
	c.e.Helper()
	for _, repair := range []bool{false, true} {
		p := c.newProposal(name, highToken+100)
		p.Repair = repair
		g, err := c.Store.(driver.Proposer).Propose(c.e.ctx, p)
		if !errors.Is(err, driver.ErrQuarantine) || !errors.Is(err, driver.ErrRefused) || !errors.Is(err, driver.ErrTemporary) {
			c.e.errorf("Propose with Repair %v returned %+v, %v; want ErrQuarantine (%v) joined with ErrRefused and ErrTemporary", repair, g, err, driver.ErrQuarantine)
		}
	}
}

func voteQuarantine(e *env) {
	name := e.newName()
	e.first.ensureVoting()
	c, before, after := e.restart(false)
	if after.Voting || after.Run == before.Run {
		e.errorf("Standing was %+v and is %+v after the restart, want a new Run and Voting false", before, after)
	}
	c.checkQuarantined(name)
	c.admit(before.Run, highToken) // a delayed request from before the restart
	c.checkQuarantined(name)
	c.admit(after.Run, 0)
	c.mustPropose(c.newProposal(name, highToken))
}

func voteDue(e *env) {
	e.first.ensureVoting()
	due := time.Now().Add(time.Hour).Truncate(time.Second)
	setDue := func(c *client, run string, due time.Time) driver.Standing {
		if err := c.Store.(driver.Proposer).Quarantine(e.ctx, run, due); err != nil {
			e.fatalf("Quarantine failed: %v", err)
		}
		return c.standing()
	}
	if s := setDue(e.first, e.first.standing().Run, due); !s.Voting {
		e.errorf("Quarantine stopped an admitted node from voting: %+v", s)
	}
	c, before, after := e.restart(false)
	if s := setDue(c, before.Run, due); !s.Due.IsZero() {
		e.errorf("Quarantine with the previous Run set Due: %+v", s)
	}
	setDue(c, after.Run, due)
	if s := setDue(c, after.Run, due.Add(-time.Minute)); !s.Due.Equal(due) || s.Voting || s.Run != after.Run {
		e.errorf("after Quarantine with due %v and again with an earlier time, Standing is %+v", due, s)
	}
	if c, _, s := e.restart(false); !s.Due.IsZero() {
		e.errorf("Due is still set after a restart: %+v", c.standing())
	}
}

func voteSurvivors(e *env) {
	name := e.newName()
	e.first.ensureVoting()
	g := e.first.mustPropose(e.first.newProposal(name, highToken))
	c, _, _ := e.restart(false)
	if b := c.probe(name); b == nil || b.Owner != g.Hold.Owner {
		e.Skip("not applicable: holds do not survive a restart")
	}
	c.mustRenew(g.Hold, e.longTTL)
	c.mustRelease(g.Hold)
}

func voteDataLoss(e *env) {
	name := e.newName()
	e.first.ensureVoting()
	e.first.mustPropose(e.first.newProposal(name, highToken))
	c, _, s := e.restart(true)
	if !s.New || s.Voting || s.Mark != 0 {
		e.errorf("Standing is %+v, want New true, Voting false and Mark 0", s)
	}
	c.checkQuarantined(name)
}

func voteFloor(e *env) {
	name := e.newName()
	e.first.ensureVoting()
	c, _, s := e.restart(true)
	c.admit(s.Run, highToken)
	c.admit(s.Run, highToken+50) // ignored because the node is already admitted
	c.checkOutdated(c.newProposal(name, highToken), highToken)
	c.checkOutdated(c.newProposal(e.newName(), highToken-1), highToken)
	if s := c.standing(); s.Mark != highToken || !s.Voting {
		e.errorf("after Admit with floor %d, Standing is %+v; want that floor as Mark and Voting true", highToken, s)
	}
	c.mustPropose(c.newProposal(name, highToken+1))
	c.checkOutdated(c.newProposal(e.newName(), highToken), highToken)
}
