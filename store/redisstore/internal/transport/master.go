package transport

import (
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
)

// Another server can take over an address without notice, and its tokens must start in
// a later epoch. A client must therefore never apply one master's state to another.
// The handshake pins the acquire script to the master's replication ID and loads it over
// the connection that reported the ID. Any other server replies NOSCRIPT, which causes
// a new handshake.

// ErrMasterChanged reports that a pinned script reached a server that does not have it.
// The script did not run.
var ErrMasterChanged = fmt.Errorf("%w %w: Redis master changed", driver.ErrRefused, driver.ErrTemporary)

// An Epoch holds the arguments from which acquire.lua computes the token epoch:
// max(Min, days since epochOrigin) + Offset.
type Epoch struct{ Min, Offset int64 }

// masterState is the result of a handshake. It is immutable once stored in a Node.
type masterState struct {
	acquire      script.Script
	epoch        Epoch
	epochErr     error // if set, acquires fail, but existing holds are unaffected
	replicated   bool  // see serverStatus
	replicaAddrs []string
	generation   int64 // Transport.generation when the handshake started
	started      time.Time
}

// maxHandshakeAge limits the age of a replicated master's state even while the master
// replies. It may have gained a replica, or a cluster slot and thus a later epoch.
const maxHandshakeAge = time.Minute

// handshakeValid reports whether the master state of n can still be used.
func (t *Transport) handshakeValid(n *Node) bool {
	m := n.master.Load()
	return m != nil && m.epochErr == nil &&
		(!m.replicated || m.generation == t.generation.Load() && n.Clock.RecentlyVerified() && time.Since(m.started) < maxHandshakeAge)
}

// AcquireScript returns the pinned acquire script and the epoch of n.
func (t *Transport) AcquireScript(n *Node) (script.Script, Epoch, error) {
	m := n.master.Load()
	switch {
	case m == nil: // another goroutine has just called ResetHandshake
		return script.Script{}, Epoch{}, ErrMasterChanged
	case m.epochErr != nil:
		return script.Script{}, Epoch{}, t.handleError(m.epochErr)
	}
	return m.acquire, m.epoch, nil
}

// ResetHandshake forces a new handshake before the next acquire on n.
func (n *Node) ResetHandshake() { n.master.Store(nil) }

// A token is the server's time in microseconds plus one hour per epoch.
const (
	microsPerHour = int64(time.Hour / time.Microsecond)
	microsPerDay  = 24 * microsPerHour
	epochOrigin   = 1767225600000000 // 2026-01-01, as in acquire.lua
)

func daysSinceOrigin(micros int64) int64 { return max(0, (micros-epochOrigin)/microsPerDay) }

// GrantTime derives from a token the local time at which n granted it, or returns the
// zero time. It assumes the current epoch and a counter that was not ahead of the clock.
func (n *Node) GrantTime(token int64) time.Time {
	now := n.Clock.Now()
	m := n.master.Load()
	if m == nil {
		return time.Time{}
	}
	at := token - (max(m.epoch.Min, daysSinceOrigin(now))+m.epoch.Offset)*microsPerHour
	if at > now+1000 || at <= 0 {
		return time.Time{}
	}
	return n.Clock.Local(at)
}
