package api

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/holdfast-go/holdfast"
	"github.com/holdfast-go/holdfast/internal/admin"
	"github.com/holdfast-go/holdfast/internal/deadlock"
)

func TestErrorSaysThatTheHolderIsTheCallersClient(t *testing.T) {
	inBubble(t, func(e *env) {
		c := e.open(nil)
		defer e.unlock(e.lock(c, "k", reentrantOptions))
		ctx, cancel := context.WithTimeout(e.Context(), time.Second)
		defer cancel()
		_, err := c.Mutex("k", reentrantOptions).Lock(ctx)
		e.wantErr(err, holdfast.ErrHeld, context.DeadlineExceeded)
		e.wantMessage(err, "held by "+c.ID()[:8]+" (this client)")
		e.wantMessage(err, "Lease.Context")

		_, err = c.Mutex("k", nil).TryLock(e.Context())
		if e.wantMessage(err, "(this client)"); strings.Contains(err.Error(), "Lease.Context") {
			e.Errorf("the error of a mutex that is not reentrant has advice for one that is: %v", err)
		}
	})
}

func TestErrorDoesNotBlameTheCallerForOthersHolds(t *testing.T) {
	inBubble(t, func(e *env) {
		c, other := e.open(nil), e.open(nil)
		agent := e.open(admin.AsAgent(holdfast.Options{}, deadlock.Agent{Calls: func() []deadlock.Call { return nil }}))
		defer e.unlock(e.lock(other, "other's", nil))
		defer e.unlock(e.lock(agent, "caller's", nil))
		e.unlock(e.lock(c, "resting", &holdfast.MutexOptions{AtLeast: time.Minute}))
		for name, c := range map[string]*client{"other's": c, "resting": c, "caller's": agent} {
			_, err := c.Mutex(name, reentrantOptions).TryLock(e.Context())
			if e.wantErr(err, holdfast.ErrHeld); strings.Contains(err.Error(), "this client") || strings.Contains(err.Error(), "nested") {
				e.Errorf("the error is %v", err)
			}
		}
	})
}
