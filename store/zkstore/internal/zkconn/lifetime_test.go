package zkconn

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func TestLifetimeCountsOnlyReportedHeartbeats(t *testing.T) {
	at := func(seconds int64) time.Time { return time.Unix(seconds, 0) }
	var l lifetime
	l.start(at(0), 40*time.Second)
	l.add(beat{at(3), at(5)})
	l.add(beat{at(8), at(9)})
	for _, c := range []struct{ write, end int64 }{{10, 40}, {14, 40}, {15, 43}, {1, 43}, {30, 48}} {
		l.confirm(at(c.write))
		if d := l.left(at(c.end)); d != 0 {
			t.Errorf("after a write at %d s, the session ends %v after %d s", c.write, d, c.end)
		}
	}
}

// handshaken returns a connection without a server, whose handshake was sent just now.
func handshaken(timeout time.Duration) *Conn {
	c := &Conn{Timeout: timeout, dialer: &Dialer{}}
	c.ctx, c.cancel = context.WithCancelCause(context.Background())
	c.lifetime.start(time.Now(), timeout)
	return c
}

func TestValidityEndsWithTheHoldOrTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := handshaken(40 * time.Second)
		time.Sleep(10 * time.Second)
		for ttl, want := range map[time.Duration]time.Duration{time.Second: time.Second, time.Hour: 30 * time.Second} {
			if v, err := c.Validity(time.Now(), time.Now().Add(ttl)); err != nil || v.TTL != want {
				t.Errorf("a hold for %v is valid for %v, %v; want %v", ttl, v.TTL, err, want)
			}
		}
	})
}

func TestConnectionFailsIfLittleOfItsSessionIsCertain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := handshaken(40 * time.Second)
		time.Sleep(31 * time.Second)
		if _, err := c.Validity(time.Now(), time.Now().Add(time.Second)); err == nil || c.Alive() {
			t.Errorf("Validity returned the error %v, and Alive %v", err, c.Alive())
		}
	})
}
