package drivertest

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A client is one client of the backend under test. Its must methods stop the
// case if the store does not reply as expected.
type client struct {
	driver.Store
	e      *env
	info   driver.ClientInfo
	closed bool
}

// A grant is a driver.Grant with the time of the call that returned it.
type grant struct {
	driver.Grant
	at interval
}

// A busy is a driver.Busy with the time of the call that returned it.
type busy struct {
	*driver.Busy
	at interval
}

// expiry returns the time at which the store says the lock will be free.
func (b busy) expiry() interval { return b.at.add(b.Left) }

// hidesExpiry reports whether b describes a hold in a session, whose expiry other clients
// cannot see.
func (e *env) hidesExpiry(b *busy) bool { return e.profile.Has(driver.SessionTTL) && !b.Resting }

// expiresAt reports whether b is consistent with an expiry at end.
func (e *env) expiresAt(b *busy, end interval) bool {
	return e.hidesExpiry(b) || e.overlaps(b.expiry(), end)
}

// newClient opens another client, which is closed when the case ends.
func (e *env) newClient() *client {
	e.Helper()
	c := &client{Store: e.open(), e: e}
	c.info = driver.ClientInfo{ID: randomUUID(), Host: "host", PID: 1, Program: "drivertest", Started: time.Now()}
	c.Attach(c.info, func(driver.Event) {})
	e.Cleanup(c.close)
	return c
}

// close closes the client unless it is already closed.
func (c *client) close() {
	if c.closed {
		return
	}
	c.closed = true
	ctx, cancel := context.WithTimeout(context.Background(), max(10*time.Second, c.e.slack))
	defer cancel()
	if err := c.Close(ctx); err != nil {
		c.e.Errorf("Close: %v", err)
	}
}

func randomUUID() string {
	var b [16]byte
	_, _ = rand.Read(b[:]) // never fails
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}

// newOwner returns an unused owner ID.
func (c *client) newOwner() string {
	var b [8]byte
	_, _ = rand.Read(b[:]) // never fails
	return fmt.Sprintf("%s:%d", c.info.ID, binary.BigEndian.Uint64(b[:])>>1)
}

// newRequest returns a request for name with a new owner ID.
func (c *client) newRequest(name string, ttl time.Duration) driver.Request {
	return driver.Request{
		Name: name, Kind: driver.Mutex, Owner: c.newOwner(), TTL: ttl,
		NotAfter: time.Now().Add(c.e.longTTL),
	}
}

// try sends r and returns either the grant or the Busy reply. Any other reply
// stops the case.
func (c *client) try(r driver.Request) (*grant, *busy) {
	c.e.Helper()
	var g driver.Grant
	var err error
	at := timed(func() { g, err = c.Try(c.e.ctx, r) })
	if err == nil {
		return &grant{g, at}, nil
	}
	var b *driver.Busy
	if !errors.As(err, &b) {
		c.e.skipIfOutlasted(at, r.TTL, err)
		c.e.fatalf("Try(%q) failed: %v", r.Name, err)
	}
	return nil, &busy{b, at}
}

// mustGrant sends r and expects a grant.
func (c *client) mustGrant(r driver.Request) *grant {
	c.e.Helper()
	g, b := c.try(r)
	if b != nil {
		c.e.fatalf("Try on a free lock returned Busy: owner %q, Left %v, Resting %v", b.Owner, b.Left, b.Resting)
	}
	return g
}

// mustAcquire acquires name for a new owner without waiting.
func (c *client) mustAcquire(name string, ttl time.Duration) *grant {
	c.e.Helper()
	return c.mustGrant(c.newRequest(name, ttl))
}

// mustBeBusy tries name for a new owner and expects Busy.
func (c *client) mustBeBusy(name string) *busy {
	c.e.Helper()
	g, b := c.try(c.newRequest(name, c.e.longTTL))
	if g != nil {
		c.e.fatalf("Try on a held lock was granted with token %d, want Busy", g.Hold.Token)
	}
	return b
}

// mustBeHeldBy is like mustBeBusy but also checks the holder.
func (c *client) mustBeHeldBy(name, owner string) *busy {
	c.e.Helper()
	b := c.mustBeBusy(name)
	if b.Owner != owner {
		c.e.fatalf("Busy.Owner is %q, want the holder %q", b.Owner, owner)
	}
	return b
}

// mustBeFree acquires name and releases it again.
func (c *client) mustBeFree(name string) *grant {
	c.e.Helper()
	g := c.mustAcquire(name, c.e.longTTL)
	c.mustRelease(g.Hold)
	return g
}

// maxWaits is more calls of Wait than any case needs.
const maxWaits = 10_000

// errBusyLoop stops a loop around a Wait that never blocks. A timeout cannot do
// that, because virtual time does not advance while a goroutine is running.
var errBusyLoop = fmt.Errorf("wait returned %d times although nothing changed", maxWaits)

// await acquires name as the engine does, by alternating Try and Wait.
func (c *client) await(ctx context.Context, name string, ttl time.Duration) (*grant, error) {
	r := c.newRequest(name, ttl)
	r.Queue = c.e.profile.Queue || c.e.profile.LooseQueue
	return c.awaitRequest(ctx, r)
}

func (c *client) awaitRequest(ctx context.Context, r driver.Request) (*grant, error) {
	for range maxWaits {
		var g driver.Grant
		var err error
		r.NotAfter = time.Now().Add(c.e.longTTL)
		at := timed(func() { g, err = c.Try(ctx, r) })
		var b *driver.Busy
		if !errors.As(err, &b) {
			return &grant{g, at}, err
		}
		if err := c.Wait(ctx, r, b); err != nil {
			return nil, err
		}
	}
	return nil, errBusyLoop
}

// mustAwait is like await but stops the case on an error.
func (c *client) mustAwait(name string, ttl time.Duration) *grant {
	c.e.Helper()
	g, err := c.await(c.e.ctx, name, ttl)
	if err != nil {
		if g != nil {
			c.e.skipIfOutlasted(g.at, ttl, err)
		}
		c.e.fatalf("waiting for %q failed: %v", name, err)
	}
	return g
}

// release sends a Release for h, which need not be live. An error stops the
// case.
func (c *client) release(h driver.Hold) driver.Released {
	c.e.Helper()
	rel, err := c.Release(c.e.ctx, h)
	if err != nil {
		c.e.fatalf("Release(%q) failed: %v", h.Name, err)
	}
	return rel
}

// mustRelease releases h and expects the store to report it as freed.
func (c *client) mustRelease(h driver.Hold) driver.Released {
	c.e.Helper()
	rel := c.release(h)
	if !rel.Freed {
		c.e.fatalf("Release of a live hold returned Freed false, want true")
	}
	return rel
}

// releaseWithRest releases h with a minimum hold of d, which leaves a tombstone.
// It returns the tombstone's expiry.
func (c *client) releaseWithRest(h driver.Hold, d time.Duration) interval {
	c.e.Helper()
	h.Rest = d
	return timed(func() { c.mustRelease(h) }).add(d)
}

// renew renews h with the given TTL.
func (c *client) renew(h driver.Hold, ttl time.Duration) (v driver.Validity, at interval, err error) {
	h.TTL = ttl
	at = timed(func() {
		res := renewAll(c.e.ctx, c.Store, []driver.Hold{h})[0]
		v, err = res.v, res.err
	})
	return v, at, err
}

// mustRenew is like renew but stops the case on an error.
func (c *client) mustRenew(h driver.Hold, ttl time.Duration) (driver.Validity, interval) {
	c.e.Helper()
	v, at, err := c.renew(h, ttl)
	if err != nil {
		c.e.fatalf("Renew of a live hold failed: %v", err)
	}
	return v, at
}

// checkGone checks that renewing h returns ErrGone.
func (c *client) checkGone(h driver.Hold) {
	c.e.Helper()
	if _, _, err := c.renew(h, c.e.longTTL); !errors.Is(err, driver.ErrGone) {
		c.e.errorf("Renew by an owner that does not hold the lock returned %v, want %v", err, driver.ErrGone)
	}
}
