package agent

import (
	"context"
	"net/http"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/task"
)

// adoptWait is how long an adoption waits for a store that has never replied. Adopt itself retries at least as long.
const adoptWait seconds = 30

// An adoption is the body of a request that takes over a detached lock.
type adoption struct {
	Handle  holdfast.Handle `json:"handle"`
	TTL     seconds         `json:"ttl"` // 0 keeps the TTL of the lease that was detached
	MaxHold seconds         `json:"max_hold"`
	Label   string          `json:"label"`

	ReleaseAtExit bool `json:"release_at_exit"`
}

func (a adoption) check() *problem {
	if a.Handle.Name() == "" {
		return invalid("the handle is malformed or incomplete; pass exactly what detach or `holdfast acquire` returned")
	}
	s := a.spec()
	if s.TTL == 0 {
		s.TTL = unset
	}
	return s.check()
}

func (a adoption) spec() spec {
	s := defaultSpec
	s.Name, s.handle, s.Wait = a.Handle.Name(), a.Handle, adoptWait
	s.TTL, s.MaxHold, s.Label, s.ReleaseAtExit = a.TTL, a.MaxHold, a.Label, a.ReleaseAtExit
	return s
}

func (s spec) isAdoption() bool { return s.handle != "" }

// adopt is never canceled, because that would leave it open whether the lock is still detached.
func (s spec) adopt(ctx context.Context, locks *holdfast.Client) (*holdfast.Lease, error) {
	return locks.Adopt(context.WithoutCancel(ctx), s.handle, &holdfast.AdoptOptions{TTL: s.TTL.duration(), MaxHold: s.MaxHold.duration()})
}

// expireAdoptionLocked handles an adoption whose caller is silent. Unlike a waiter, that caller cannot
// start again, so it has one TTL to return. The lock would have stayed for that long anyway.
func (c *call) expireAdoptionLocked() {
	switch {
	case c.agent.accepting.Err() != nil:
		c.endLocked(errStopping, report{})
	case !task.IsClosed(c.decided):
		c.timer.Reset(abandonAfter)
	case time.Now().Before(c.collectBy):
		c.timer.Reset(time.Until(c.collectBy))
	default:
		c.endLocked(errUncollected, report{})
	}
}

type detachReply struct {
	Handle holdfast.Handle `json:"handle"`
}

// detached returns the reply to a request for a handle, given how the lease has ended.
func detached(p *problem) (int, any, *problem) {
	switch {
	case p.handle != "":
		return http.StatusOK, detachReply{p.handle}, nil
	case p.Code == codeInvalid: // The lease goes on.
		return 0, nil, p
	}
	return 0, nil, asGone(p)
}

// detach ends the call but keeps its lock. Its result has the handle if that has worked, and is
// nil if the store has not replied within patience.
func (c *call) detach(ctx context.Context, patience time.Duration) *problem {
	if p := c.beginDetach(); p != nil {
		return p
	}
	return c.awaitResult(ctx, patience)
}

func (c *call) beginDetach() *problem {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch {
	case c.ending != nil:
	case !c.promised:
		return errNotGranted
	case !c.detachable:
		return invalid("only a mutex can be detached, and not on ZooKeeper or Redlock")
	default:
		c.endLocked(errDetached, report{})
	}
	return nil
}

// findToRelease is like find. If the caller has given up on a detach, it also releases the lock
// that has been or will be detached, because nobody has its handle. If the caller has made no
// progress, it ends the lease for that reason.
func (a *Agent) findToRelease(id string, r report) (*call, *problem) {
	c, p := a.find(id, true)
	if r.NoHandle {
		go a.releaseHandle(c, p)
	}
	if r.NoProgress && c != nil {
		_ = c.stall() // The release goes ahead in any case.
	}
	return c, p
}

func (a *Agent) releaseHandle(c *call, result *problem) {
	if c != nil {
		<-c.retired
		result = c.result
	}
	if locks, err := a.config.Locks(); err == nil && result.handle != "" {
		_ = locks.Release(context.Background(), result.handle) // After an error, the lock expires.
	}
}

// handOver detaches the lease. After an error, the lock is released.
func (c *call) handOver() *problem {
	handle, err := c.lease.Detach(context.Background())
	if err != nil {
		return problemOf(err)
	}
	result := *errDetached
	result.handle = handle
	return &result
}
