package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/stack"
)

// awaitResult returns nil if the store has not replied within patience. After a release, the result
// has the code "released" if the lease was valid to the end.
func (c *call) awaitResult(ctx context.Context, patience time.Duration) *problem {
	if !await(ctx, c.retired, patience) {
		return nil
	}
	return c.result
}

func (c *call) end(reason *problem, r report) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.endLocked(reason, r)
}

func (c *call) endLocked(reason *problem, r report) {
	if c.ending != nil {
		return
	}
	c.ending = reason
	if !c.promised {
		r.Outcome = notStarted
	}
	c.recording.Store(c.spec.Kind == kindOnce && r.matters())
	c.timer.Stop()
	c.cancel()
	go func() {
		stack.Grow()
		<-c.decided
		c.result = c.endLease(reason, r)
		c.agent.retire(c.id, c.result)
		close(c.retired)
		c.notify()
		c.answerLine()
	}()
}

// endLease returns the result of a call that is ending.
func (c *call) endLease(reason *problem, r report) *problem {
	switch {
	case c.lease == nil:
		return reason
	case reason == errDetached:
		return c.handOver()
	}
	return c.unlock(reason, r)
}

// unlock returns why the lease had ended before, or else the given reason. As in Mutex.Do, an unconfirmed release
// or outcome is not an error, which might make the caller repeat finished work.
func (c *call) unlock(reason *problem, r report) *problem {
	loss := c.lease.Check()
	var warnings []string
	if c.run != nil {
		warnings = c.record(r, loss)
	}
	expiredDuringReport := c.run != nil && !time.Now().Before(c.lease.Deadline())
	if err := c.lease.Unlock(); errors.Is(err, holdfast.ErrLost) && !expiredDuringReport {
		loss = cmp.Or(loss, err)
	}
	if loss != nil {
		reason = problemOf(loss)
	}
	if warnings != nil {
		reason = new(*reason) // Many calls may share it.
		reason.Warnings = warnings
	}
	return reason
}

// record stores the outcome of the call's run, and returns a warning if that has failed.
func (c *call) record(r report, loss error) []string {
	defer c.recording.Store(false)
	err := r.record(c.run, loss)
	if err == nil {
		return nil
	}
	effect := "it may run again"
	if r.Outcome == notStarted {
		effect = "it may count although it has not run"
	}
	text := fmt.Sprintf("the outcome of %s was not recorded, so %s: %v", quoteName(c.spec.Name), effect, cmp.Or(errors.Unwrap(err), err))
	c.agent.config.Warn(text)
	return []string{text}
}
