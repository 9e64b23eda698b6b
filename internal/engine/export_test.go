package engine

// PendingReleases returns the number of releases that the reaper has not finished.
func (e *Engine) PendingReleases() int { return e.reaper.pending.value() }

// Holds returns the number of tracked holds.
func (e *Engine) Holds() int { return e.holds.size.value() }

// Queues returns the number of local queues.
func (e *Engine) Queues() int {
	e.queues.mu.Lock()
	defer e.queues.mu.Unlock()
	return len(e.queues.byKey)
}

// Contexts returns the number of contexts that are bound to hd.
func (hd *Handle) Contexts() int {
	hd.hold.mu.Lock()
	defer hd.hold.mu.Unlock()
	return len(hd.contexts)
}
