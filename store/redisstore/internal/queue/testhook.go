package queue

// TestHooks exposes the state of a Client to package testhook, which documents the methods.
type TestHooks struct{ C *Client }

func (h TestHooks) PauseRefreshes() {
	h.C.mu.Lock()
	defer h.C.mu.Unlock()
	h.C.scheduled = true
}
