package console_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/console"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

// logged checks that the log has gained one line, with these parts.
func (e *env) logged(parts ...string) {
	e.Helper()
	defer e.log.Reset()
	for _, part := range parts {
		if got := e.log.String(); strings.Count(got, "\n") != 1 || !strings.Contains(got, part) || strings.Contains(got, token) {
			e.Errorf("log = %q, want one line with %q", got, part)
		}
	}
}

func (e *env) wantRevoked(l *holdfast.Lease) {
	e.Helper()
	e.pass(0)
	if err := l.Check(); !errors.Is(err, holdfast.ErrRevoked) {
		e.Errorf("Check() = %v, want ErrRevoked", err)
	}
}

func TestRevoke(t *testing.T) {
	inBubble(t, func(e *env) {
		lease := e.hold("payroll", "monthly")
		e.start(console.Options{AllowRevoke: true})
		e.get(e.get("/lock?name=payroll").link("revoke?")).status(200).shows("Revoke this hold?", "payroll", "monthly")
		e.check(lease.Check())

		next := e.post("/revoke", revokeForm(lease)).status(303).Header().Get("Location")
		e.wantRevoked(lease)
		e.logged("level=INFO", "hold revoked", "lock=payroll", lease.Fingerprint(), "now=false", "remote=")
		e.get(next[1:]).shows("The hold was revoked.", "mutex revoked")

		form := revokeForm(lease)
		form.Set("now", "1")
		e.post("/revoke", form).status(303)
		e.logged("now=true")
		e.get("/api/v1/locks").lists("")
	})
}

func TestRevokeActsOnlyOnTheHoldShown(t *testing.T) {
	inBubble(t, func(e *env) {
		first := e.hold("payroll", "first")
		e.start(console.Options{AllowRevoke: true})
		link := e.get("/lock?name=payroll").link("revoke?")
		e.check(first.Unlock())
		second := e.hold("payroll", "second")

		e.post("/revoke", revokeForm(first)).status(409).shows("nothing was revoked", "second")
		e.logged("level=WARN", "the holder has changed")
		for _, field := range []string{"fingerprint", "token"} {
			form := revokeForm(second)
			form[field] = revokeForm(first)[field]
			e.post("/revoke", form).status(409)
		}
		e.pass(refresh)
		e.get(link).status(409).shows("That hold has ended")
		e.check(second.Check())

		prices := e.client("").RWMutex("prices", nil)
		a, b := e.keep(prices.RLock(e.Context())), e.keep(prices.RLock(e.Context()))
		e.post("/revoke", revokeForm(b)).status(303)
		e.wantRevoked(b)
		e.check(a.Check())
	})
}

func TestRevokeRefusals(t *testing.T) {
	inBubble(t, func(e *env) {
		lease := e.hold("payroll", "")
		e.start(console.Options{})
		e.get("/lock?name=payroll").shows("read-only").omits("revoke?")
		e.get("/revoke?" + revokeForm(lease).Encode()).status(403)
		e.post("/revoke", revokeForm(lease)).status(403).shows("--allow-revoke")
		e.logged("read-only", "lock=payroll")

		e.start(console.Options{AllowRevoke: true})
		e.do(request("POST", "/revoke", revokeForm(lease))).status(401)
		e.logged("token is missing")
		for _, change := range [][2]string{{"name", ""}, {"name", "a\nb"}, {"fingerprint", ""}, {"token", token}, {"now", "false"}, {"unrecognized", "0"}} {
			form := revokeForm(lease)
			form.Set(change[0], change[1])
			e.post("/revoke", form).status(400)
			e.logged("revoke failed")
		}
		e.check(lease.Check())
	})
}

func TestRevokeOnAFaultyNetwork(t *testing.T) {
	inBubble(t, func(e *env) {
		e.start(console.Options{AllowRevoke: true})
		for i, fault := range []drivertest.Fault{{LoseRequest: true}, {LoseReply: true}, {After: 10 * time.Second}} {
			lease := e.hold(fmt.Sprint("job-", i), "")
			e.network.Next(drivertest.Break, fault)
			e.post("/revoke", revokeForm(lease)).status(503).shows("may or may not", "safe to try again")
			e.logged("revoke failed")
			e.post("/revoke", revokeForm(lease)).status(303)
			e.logged("hold revoked")
			e.wantRevoked(lease)
		}

		first := e.hold("payroll", "")
		e.network.Next(drivertest.Break, drivertest.Fault{Again: []time.Duration{time.Second}})
		e.post("/revoke", revokeForm(first)).status(303)
		_ = first.Unlock()
		second := e.hold("payroll", "")
		e.pass(2 * time.Second)
		e.check(second.Check())
	})
}

// A plainStore has only mutexes, and refuses to list its waiters or to revoke.
type plainStore struct{ driver.Store }

func (plainStore) Tickets(context.Context, string) ([]driver.Ticket, error) {
	return nil, driver.ErrRefused
}

func (plainStore) Break(context.Context, string, string, int64, bool) error { return driver.ErrRefused }

func (s plainStore) Profile() driver.Profile {
	p := s.Store.Profile()
	p.Kinds, p.Values, p.Latches, p.Transfers = nil, 0, false, false
	return p
}

func TestStoreWithoutQueueOrRevocation(t *testing.T) {
	inBubble(t, func(e *env) {
		lease := e.hold("payroll", "")
		e.queue("payroll", "")
		e.startOn(e.open(plainStore{e.network}, ""), console.Options{AllowRevoke: true})
		e.get("/lock?name=payroll").status(200).shows("This store does not show who waits").omits("could not")
		e.get("/api/v1/lock?name=payroll").status(200).shows(`"failures":[]`).omits(`"queue"`)
		e.post("/revoke", revokeForm(lease)).status(409).shows("This store does not allow revocation")
	})
}

// A dataStore reports each hold as possibly other data.
type dataStore struct{ *drivertest.Faulty }

func (s dataStore) Inspect(ctx context.Context, name string) ([]driver.Holding, error) {
	hs, err := s.Faulty.Inspect(ctx, name)
	for i := range hs {
		hs[i].Foreign, hs[i].Unrecognized = true, true
	}
	return hs, err
}

func TestRevokingOtherDataNeedsTheCheckbox(t *testing.T) {
	inBubble(t, func(e *env) {
		const checkbox = "Overwrite or delete it anyway"
		lease := e.hold("cart", "")
		form := revokeForm(lease)
		e.start(console.Options{AllowRevoke: true})
		e.get("/revoke?" + form.Encode()).status(200).omits(checkbox)

		e.startOn(e.open(dataStore{e.network}, ""), console.Options{AllowRevoke: true})
		e.get("/revoke?"+form.Encode()).status(200).shows("may be other data", checkbox)
		e.get("/api/v1/lock?name=cart").shows(`"unrecognized":true`)
		e.post("/revoke", form).status(409).shows("nothing was revoked", checkbox).omits("RevokeOptions")
		e.logged("revoke failed")
		form.Set("now", "1")
		e.post("/revoke", form).status(409)
		e.logged("revoke failed")
		e.check(lease.Check())

		form.Del("now")
		form.Set("unrecognized", "1")
		e.post("/revoke", form).status(303)
		e.logged("hold revoked", "unrecognized=true")
		e.wantRevoked(lease)
	})
}

func TestRevokingADetachedLockPromisesNoStop(t *testing.T) {
	inBubble(t, func(e *env) {
		_, err := e.hold("deploy", "").Detach(e.Context())
		e.check(err)
		e.start(console.Options{AllowRevoke: true})
		link := e.get("/lock?name=deploy").link("revoke?")
		e.get(link).shows("nobody is notified", "at most 30s").omits("to stop")
		e.follow(e.post(link, nil)).shows("Nobody is notified", "Free the lock at once", "revoked detached").omits("to stop")
		e.follow(e.post(link+"&now=1", nil)).shows("may still be working", "Nobody holds").omits("to stop")
	})
}

// follow returns the page that r redirects to.
func (e *env) follow(r reply) reply {
	e.Helper()
	return e.get(r.status(303).Header().Get("Location")[1:]).status(200)
}
