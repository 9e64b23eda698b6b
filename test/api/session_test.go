package api

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/driver/drivertest"
)

const (
	sessionTimeout = 10 * time.Second
	sessionLeft    = 6 * time.Second
)

// sessionStore confirms at most sessionLeft of each hold.
type sessionStore struct {
	driver.Store
	last driver.Request
}

func inSession(v driver.Validity) driver.Validity {
	v.TTL, v.Session = min(v.TTL, sessionLeft), sessionTimeout
	return v
}

func (s *sessionStore) Try(ctx context.Context, r driver.Request) (driver.Grant, error) {
	s.last = r
	g, err := s.Store.Try(ctx, r)
	g.Validity = inSession(g.Validity)
	return g, err
}

func (s *sessionStore) Renew(ctx context.Context, hs []driver.Hold, done func(int, driver.Validity, error)) {
	s.Store.Renew(ctx, hs, func(i int, v driver.Validity, err error) { done(i, inSession(v), err) })
}

func (e *env) openSession() *client { return e.openOn(&sessionStore{Store: e.srv.Store()}, nil) }

func TestSessionShorterThanTTL(t *testing.T) {
	const drift = sessionTimeout/100 + 2*time.Millisecond
	for o, margin := range map[holdfast.MutexOptions]time.Duration{
		{}:                        time.Second,
		{TTL: time.Hour}:          time.Second,
		{AtLeast: time.Hour}:      time.Second,
		{Margin: 2 * time.Second}: 2 * time.Second,
	} {
		inBubble(t, func(e *env) {
			s := &sessionStore{Store: e.srv.Store()}
			l := e.lock(e.openOn(s, nil), "k", &o)
			if left, want := time.Until(l.Deadline()), sessionLeft-margin-drift; left != want || l.Margin() != margin {
				e.Errorf("%+v: %v left with a margin of %v, want %v and %v", o, left, l.Margin(), want, margin)
			}
			if s.last.AtLeast != o.AtLeast {
				e.Errorf("%+v: the request has AtLeast %v", o, s.last.AtLeast)
			}
			time.Sleep(10 * sessionTimeout)
			e.unlock(l)
		})
	}
}

// A session can outlast the validity that the client knows of, and keeps the hold for its TTL.
func TestReleaseIsRepeatedBeyondTheValidity(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.openSession()
		l := e.lock(c, "k", &holdfast.MutexOptions{TTL: time.Hour})
		healed := time.Now().Add(sessionTimeout)
		c.net.Plan(func(drivertest.Call) drivertest.Fault {
			return drivertest.Fault{LoseRequest: time.Now().Before(healed)}
		})
		e.wantErr(l.Unlock(), holdfast.ErrUnavailable)
		e.unlock(e.lock(e.open(nil), "k", &holdfast.MutexOptions{Wait: 2 * sessionTimeout}))
	})
}

func TestSessionRefusesLongMargin(t *testing.T) {
	inBubble(t, func(e *env) {
		_, err := e.openSession().Mutex("k", &holdfast.MutexOptions{Margin: 3 * time.Second}).Lock(e.Context())
		e.wantErr(err, holdfast.ErrInvalid)
		synctest.Wait()
		if !e.free("k") {
			e.Error("the refused lock is still held")
		}
	})
}

func TestSessionRefusesLongExtension(t *testing.T) {
	inBubble(t, func(e *env) {
		l := e.lock(e.openSession(), "k", &holdfast.MutexOptions{TTL: time.Second})
		e.noErr(l.Extend(e.Context(), 4*time.Second))
		e.wantErr(l.Extend(e.Context(), 8*time.Second), holdfast.ErrRefused)
		e.wantErr(l.Extend(e.Context(), time.Hour), holdfast.ErrRefused)
		e.unlock(l)
	})
}

func TestSessionNoRenewLastsForItsTTL(t *testing.T) {
	for ttl, margin := range map[time.Duration]time.Duration{
		2 * time.Second: 222 * time.Millisecond,
		time.Minute:     1102 * time.Millisecond,
	} {
		inBubble(t, func(e *env) {
			start := time.Now()
			l := e.lock(e.openSession(), "k", &holdfast.MutexOptions{TTL: ttl, NoRenew: true})
			e.wantEndsAt(l, start, ttl-margin, holdfast.ErrLost)
			time.Sleep(margin)
			if !e.free("k") {
				e.Errorf("the lock is still held after its TTL of %v", ttl)
			}
		})
	}
}
