package zkconn

import (
	"errors"
	"sync"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/backoff"
)

// BeatsPerTimeout is the number of heartbeats in one session timeout.
const BeatsPerTimeout = 15

// A lifetime computes the earliest time at which the leader can expire a session, from
// the requests on one connection.
//
// Any request keeps a session alive, but only once the leader has heard of it, and a
// follower reports its sessions only every half tick. A follower that is cut off also
// still answers reads. A heartbeat therefore counts only when a write that was sent half
// a tick after its reply has been committed. A session lasts at least two ticks by
// default, so a quarter of the timeout is enough.
type lifetime struct {
	mu      sync.Mutex
	timeout time.Duration
	end     time.Time
	beats   []beat // those that do not count yet, oldest first
}

type beat struct{ sent, replied time.Time }

// start records the handshake, which the leader answers itself.
func (l *lifetime) start(sent time.Time, timeout time.Duration) {
	l.timeout, l.end = timeout, sent.Add(timeout)
}

func (l *lifetime) add(b beat) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.beats = append(l.beats[max(0, len(l.beats)-BeatsPerTimeout):], b)
}

// confirm records that a write that was sent at the given time has been committed.
func (l *lifetime) confirm(sent time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for len(l.beats) > 0 && sent.Sub(l.beats[0].replied) >= l.timeout/4 {
		l.end, l.beats = l.beats[0].sent.Add(l.timeout), l.beats[1:]
	}
}

func (l *lifetime) left(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.end.Sub(now)
}

// Heartbeat sends reads until the connection fails. Grants and renewals supply the
// writes, so an idle client adds nothing to the servers' logs.
func (c *Conn) Heartbeat() {
	var beats sync.WaitGroup // They overlap, so that slow replies do not make them rarer.
	defer beats.Wait()
	for {
		if backoff.Sleep(c.ctx, c.Timeout/BeatsPerTimeout); !c.Alive() {
			return
		}
		beats.Go(c.beat)
		if c.gauge.needsProbe() {
			beats.Go(func() { _ = c.probe(func() error { return nil }) })
		}
	}
}

func (c *Conn) beat() {
	sent := c.dialer.Clock.Now()
	if _, _, err := c.Exists(c.dialer.Root); err != nil && err != zk.ErrNoAuth {
		c.Fail(err)
		return
	}
	c.lifetime.add(beat{sent, c.dialer.Clock.Now()})
}

// NeedsBarrier reports whether so little of the session is certain that a grant should first
// confirm the heartbeats with a write.
func (c *Conn) NeedsBarrier() bool { return c.lifetime.left(c.dialer.Clock.Now()) < c.Timeout*3/5 }

// Validity returns the validity of a hold that the store deletes at the deadline, for a
// call that began at sent. The time since then omits a suspend, which is safe.
func (c *Conn) Validity(sent, deadline time.Time) (driver.Validity, error) {
	elapsed := time.Since(sent)
	left := c.lifetime.left(c.dialer.Clock.Now())
	if left < c.Timeout/4 {
		err := errors.New("the session missed its heartbeats")
		c.Fail(err) // a new handshake restores the whole timeout
		return driver.Validity{}, err
	}
	return driver.Validity{Sent: sent, TTL: min(elapsed+left, c.Timeout, deadline.Sub(sent)), Session: c.Timeout}, nil
}
