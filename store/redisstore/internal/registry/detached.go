package registry

import (
	"context"
	"time"

	"github.com/holdfast-go/holdfast/driver"
	"github.com/holdfast-go/holdfast/internal/task"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/script"
	"github.com/holdfast-go/holdfast/store/redisstore/internal/transport"
)

// A detached hold has a record of its own, whose ID is the owner ID. It describes the client
// that detached the hold. Whichever client renews or ends the hold does the same to the record.

// MayBeDetached reports whether h has the form of a detached hold and is not this client's.
func (r *Registry) MayBeDetached(h driver.Hold) bool {
	if h.Kind != driver.Mutex || !h.NotAfter.IsZero() || h.Token == 0 {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.holds[h.Owner] == nil
}

// Detached writes the record of a hold that expires after ttl.
func (r *Registry) Detached(ctx context.Context, h driver.Hold, ttl time.Duration) {
	r.runOnRecord(ctx, h.Owner, script.Record, func(now int64) []any {
		rec := r.emptyRecord()
		rec.Holds = []holdRecord{{Name: h.Name, Token: h.Token, Since: now}}
		return []any{h.Owner, rec.encode(), (ttl + refreshInterval).Milliseconds(), now}
	})
}

// DetachedRenewed makes the record of a detached hold, if there is one, outlast ttl.
func (r *Registry) DetachedRenewed(ctx context.Context, owner string, ttl time.Duration) {
	r.runOnRecord(ctx, owner, script.KeepRecord, func(now int64) []any {
		return []any{owner, (ttl + refreshInterval).Milliseconds(), now}
	})
}

// DetachedEnded deletes the record of a detached hold.
func (r *Registry) DetachedEnded(ctx context.Context, owner string) {
	r.runOnRecord(ctx, owner, script.Unregister, func(int64) []any { return []any{owner} })
}

// runOnRecord runs a script on a record and the index. It ignores errors, because the hold is
// valid without its record.
func (r *Registry) runOnRecord(ctx context.Context, id string, sc script.Script, args func(now int64) []any) {
	ctx, cancel := context.WithTimeout(ctx, task.Timeout)
	defer cancel()
	// Redis 6 redirects if one key is missing. Following that would copy the index to the slot's
	// new node, which stops the move.
	sc.SecondKey = script.Required
	t, keys := r.config.Transport, r.config.Keys
	if n, err := t.Route(ctx, keys.ClientIndex(), transport.NeedClock); err == nil {
		_, _ = t.Run(ctx, transport.Call{Script: sc, Keys: []string{keys.Client(id), keys.ClientIndex()}, Args: args(n.Clock.Now())})
	}
}
