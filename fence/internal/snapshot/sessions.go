package snapshot

import "sync"

// sessions has the counters of each session whose last fence has left no snapshot. All guards
// share it, because one transaction can pass several of them.
var sessions recent

// maxSessions is far above the connections of one process. Nothing reports a closed session.
const maxSessions = 10_000

// recent is a map that keeps at least its latest maxSessions entries, and at most twice as many.
type recent struct {
	mu           sync.Mutex
	newer, older map[string]counters
}

// take removes a session's entry and returns it, or zero.
func (r *recent) take(session string) counters {
	r.mu.Lock()
	defer r.mu.Unlock()
	c, ok := r.newer[session]
	if !ok {
		c = r.older[session]
	}
	delete(r.newer, session)
	delete(r.older, session)
	return c
}

func (r *recent) put(session string, c counters) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.newer == nil || len(r.newer) >= maxSessions {
		r.older = r.newer
		r.newer = map[string]counters{}
	}
	r.newer[session] = c
}
