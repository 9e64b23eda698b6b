package engine

import (
	"errors"
	"time"

	"github.com/holdfast-go/holdfast/internal/clock"
	"github.com/holdfast-go/holdfast/internal/lockerr"
)

// A progressLimit ends a hold whose holder stops calling Progress. It is guarded by hold.mu.
type progressLimit struct {
	timeout time.Duration
	endsAt  time.Time // on the engine's clock
}

// RequireProgress makes the hold end unless Progress is called within each timeout from now.
func (hd *Handle) RequireProgress(timeout time.Duration) {
	h := hd.hold
	now := h.engine.clock.Now()
	h.mu.Lock()
	defer h.mu.Unlock()
	h.progress = &progressLimit{timeout: timeout, endsAt: now.Add(timeout)}
	h.scheduleLocked(now)
}

// Progress restarts the limit of RequireProgress, or returns why the handle has ended. It leaves
// the hold's timer alone, which finds the later end when it fires.
func (hd *Handle) Progress() error {
	h := hd.hold
	now := h.engine.clock.Now()
	h.mu.Lock()
	after := h.endIfDueLocked(now)
	cause := hd.cause
	if p := h.progress; p != nil && cause == nil {
		p.endsAt = clock.Later(p.endsAt, now.Add(p.timeout))
	}
	h.mu.Unlock()
	after.run()
	return cause
}

// Stall ends the hold as if a limit of RequireProgress had passed, unless it has ended before.
func (hd *Handle) Stall() {
	if hd.Err() == nil {
		hd.hold.end(lockerr.ErrNoProgress)
	}
}

// YieldIfStalled lets other clients have the lock first if the handle has ended for lack of
// progress. It follows Unlock.
func (hd *Handle) YieldIfStalled() {
	if h := hd.hold; errors.Is(hd.Err(), lockerr.ErrNoProgress) {
		h.engine.queues.recordStall(Key{Name: h.record.Name, Kind: h.record.Kind})
	}
}
