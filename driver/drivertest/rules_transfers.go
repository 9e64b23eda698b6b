package drivertest

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

var transfers = promise{"transfers", []rule{
	{"owner", "a transfer keeps the token, and no request of the old owner matches the hold afterwards", transferOwner},
	{"detached", "a detached hold outlives its client, and any client can renew and release it", transferDetached},
	{"expiry", "a detached hold expires at the later of its old expiry and the transfer's TTL", transferExpiry},
	{"duplicates", "a repeated transfer returns the same hold, and a late one touches no later owner", transferDuplicates},
	{"race", "of concurrent transfers from one owner, exactly one succeeds", transferRace},
	{"queue", "waiters keep their places, and the release of a detached hold wakes the first", brief(transferQueue)},
	{"break", "a detached hold can be revoked, and then cannot be transferred", transferBreak},
}}

// transferer returns c as a Transferer. It skips the case if the store is none.
func (c *client) transferer() driver.Transferer {
	c.e.Helper()
	s, ok := c.Store.(driver.Transferer)
	if !ok || !c.e.profile.Transfers {
		c.e.Skip("not applicable: the store cannot transfer holds")
	}
	return s
}

func (c *client) newTransfer(from driver.Hold, ttl time.Duration, detached bool) driver.Transfer {
	return driver.Transfer{From: from, To: c.newOwner(), TTL: ttl, Detached: detached}
}

// mustTransfer sends t. The grant of a detached hold has only what other processes know.
func (c *client) mustTransfer(t driver.Transfer) *grant {
	c.e.Helper()
	var g driver.Grant
	var err error
	at := timed(func() { g, err = c.transferer().Transfer(c.e.ctx, t) })
	token := t.From.Token
	if err != nil || g.Hold.Owner != t.To || g.Hold.Token != token || g.First != token || g.Last != token {
		c.e.fatalf("Transfer returned %+v, %v; want owner %q and token %d", g, err, t.To, token)
	}
	if v := g.Validity; v.Sent.Before(at.from) || v.Sent.After(at.to) || v.TTL < t.TTL-at.to.Sub(at.from)-c.e.tolerance() {
		c.e.errorf("the validity is %+v after a transfer with TTL %v at %v", v, t.TTL, at.from)
	}
	if t.Detached {
		g.Hold = driver.Hold{Name: t.From.Name, Kind: driver.Mutex, Owner: t.To, Token: token}
	}
	return &grant{g, at}
}

func (c *client) checkTransferFails(t driver.Transfer, want error) {
	c.e.Helper()
	if _, err := c.transferer().Transfer(c.e.ctx, t); !errors.Is(err, want) {
		c.e.fatalf("Transfer returned %v, want %v", err, want)
	}
}

// detachNew returns a detached hold whose client is closed.
func (e *env) detachNew(ttl time.Duration) *grant {
	e.Helper()
	c := e.newClient()
	c.transferer()
	defer c.close()
	g := c.mustAcquire(e.newName(), ttl)
	e.beforeExpiry(g.at.add(ttl), func() { g = c.mustTransfer(c.newTransfer(g.Hold, ttl, true)) })
	return g
}

func transferOwner(e *env) {
	name, other := e.newName(), e.newClient()
	r := e.first.newRequest(name, e.longTTL)
	r.Block = 10
	g := e.first.mustGrant(r)
	detached := e.first.mustTransfer(e.first.newTransfer(g.Hold, e.longTTL, true))
	adopted := other.mustTransfer(other.newTransfer(detached.Hold, e.longTTL, false))
	for _, old := range []driver.Hold{g.Hold, detached.Hold} {
		e.first.checkGone(old)
		if e.first.release(old).Freed {
			e.fatalf("an earlier owner released the hold")
		}
	}
	if again, _ := e.first.try(r); again != nil {
		e.fatalf("a late Try of the first owner was granted")
	}
	e.first.mustBeHeldBy(name, adopted.Hold.Owner)
	other.mustRenew(adopted.Hold, e.longTTL)
	other.mustRelease(adopted.Hold)
	e.checkTokenAbove(e.first.mustBeFree(name), g.Last)
}

func transferDetached(e *env) {
	g, other := e.detachNew(e.longTTL/2), e.newClient()
	name := g.Hold.Name
	e.first.mustBeHeldBy(name, g.Hold.Owner)
	_, renewed := other.mustRenew(g.Hold, e.longTTL)
	other.close()
	if b := e.first.mustBeHeldBy(name, g.Hold.Owner); !e.expiresAt(b, renewed.add(e.longTTL)) {
		e.errorf("the renewed hold expires %s", formatOffset(b.expiry(), renewed.add(e.longTTL)))
	}
	if h := e.first.inspectOne(name); !h.Detached || h.Foreign || h.Token != g.Hold.Token {
		e.errorf("Inspect returned %+v for the detached hold %+v", h, g.Hold)
	}
	e.checkEventually(func() error {
		if all := e.first.inspect(""); len(all) != 1 || all[0].Name != name || !all[0].Detached {
			return fmt.Errorf("the list of all holds is %+v, want the detached one", all)
		}
		return nil
	})
	e.first.mustRelease(g.Hold)
	next := e.first.mustAcquire(name, e.longTTL)
	if e.first.release(g.Hold).Freed {
		e.fatalf("a stale detached hold released a later one")
	}
	e.first.checkGone(g.Hold)
	e.first.mustRelease(next.Hold)
}

func transferExpiry(e *env) {
	long := e.first.mustAcquire(e.newName(), e.longTTL)
	e.first.mustTransfer(e.first.newTransfer(long.Hold, e.unit, true))
	g := e.detachNew(e.shortTTL)
	next := e.first.mustAwait(g.Hold.Name, e.longTTL)
	e.checkGrantedAt(next, g.at.add(e.shortTTL))
	e.first.checkTransferFails(e.first.newTransfer(g.Hold, e.longTTL, false), driver.ErrGone)
	if b := e.first.mustBeBusy(long.Hold.Name); !e.expiresAt(b, long.at.add(e.longTTL)) {
		e.errorf("after a transfer with a shorter TTL, the hold expires %s", formatOffset(b.expiry(), long.at.add(e.longTTL)))
	}
}

func transferDuplicates(e *env) {
	name, other := e.newName(), e.newClient()
	detach := e.first.newTransfer(e.first.mustAcquire(name, e.longTTL).Hold, e.longTTL, true)
	e.first.mustTransfer(detach)
	adopt := other.newTransfer(e.first.mustTransfer(detach).Hold, e.longTTL, false)
	other.mustTransfer(adopt)
	g := other.mustTransfer(adopt)
	e.first.checkTransferFails(detach, driver.ErrGone)
	other.mustRenew(g.Hold, e.longTTL)
	other.mustRelease(driver.Hold{Name: name, Kind: driver.Mutex, Owner: adopt.To, TTL: adopt.TTL}) // as after a lost reply
	other.checkTransferFails(adopt, driver.ErrGone)
	next := e.first.mustAcquire(name, e.longTTL)
	other.checkTransferFails(adopt, driver.ErrGone)
	e.first.mustRelease(next.Hold)
}

func transferRace(e *env) {
	g := e.detachNew(e.longTTL)
	var won atomic.Int32
	var wg sync.WaitGroup
	for _, c := range []*client{e.first, e.first, e.newClient(), e.newClient()} {
		s, t := c.transferer(), c.newTransfer(g.Hold, e.longTTL, false)
		wg.Go(func() {
			if _, err := s.Transfer(e.ctx, t); err == nil {
				won.Add(1)
			} else if !errors.Is(err, driver.ErrGone) {
				e.errorf("Transfer returned %v, want nil or %v", err, driver.ErrGone)
			}
		})
	}
	if wg.Wait(); won.Load() != 1 {
		e.errorf("%d transfers succeeded", won.Load())
	}
}

func transferQueue(e *env) {
	e.first.transferer()
	g, other := e.holdForQueue(), e.newClient()
	first, second := e.enqueue(g, e.longTTL), e.enqueue(g, e.longTTL)
	g = e.first.mustTransfer(e.first.newTransfer(g.Hold, e.longTTL, true))
	second.mustBeQueued()
	next := e.mustWakeAll(func() { other.mustRelease(g.Hold) }, first)[0]
	next = first.mustTransfer(first.newTransfer(next.Hold, e.longTTL, true))
	next = other.mustTransfer(other.newTransfer(next.Hold, e.longTTL, false))
	second.mustRelease(e.mustWakeAll(func() { other.mustRelease(next.Hold) }, second)[0].Hold)
}

func transferBreak(e *env) {
	g, other := e.detachNew(e.longTTL), e.newClient()
	e.mustBreak(other, g, false)
	e.checkRevoked(g.Hold)
	e.first.checkTransferFails(e.first.newTransfer(g.Hold, e.longTTL, false), driver.ErrRevoked)
	other.mustBeBusy(g.Hold.Name)
	e.first.mustRelease(g.Hold)
	other.mustBeFree(g.Hold.Name)
}
