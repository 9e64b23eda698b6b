package registry

import "time"

// TestHooks exposes the state of a Registry to package testhook, which documents the
// methods.
type TestHooks struct{ R *Registry }

func (h TestHooks) MakeRecordDue() {
	h.R.mu.Lock()
	defer h.R.mu.Unlock()
	h.R.writtenAt = time.Time{}
}

func (h TestHooks) PauseRegistry() {
	h.R.mu.Lock()
	defer h.R.mu.Unlock()
	h.R.active, h.R.paused = true, true
}
