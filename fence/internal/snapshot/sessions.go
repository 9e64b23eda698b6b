package snapshot

import "sync"

// A session is what a fence that has passed leaves for the next one on its connection.
type session struct {
	counters counters
	late     bool               // The transaction may have a snapshot.
	origins  map[fenceKey]int64 // the result of origin.sql at each of the transaction's fences
}

type fenceKey struct {
	table, name string
	token       int64
}

// sessions is shared by all guards, because one transaction can pass several of them.
var sessions recent

// maxSessions is far above the connections of one process. Nothing reports a closed session.
const maxSessions = 10_000

// recent is a map that keeps at least its latest maxSessions entries, and at most twice as many.
type recent struct {
	mu           sync.Mutex
	newer, older map[string]session
}

// take removes a session's entry and returns it, or zero.
func (r *recent) take(id string) session {
	r.mu.Lock()
	defer r.mu.Unlock()
	s, ok := r.newer[id]
	if !ok {
		s = r.older[id]
	}
	delete(r.newer, id)
	delete(r.older, id)
	return s
}

func (r *recent) put(id string, s session) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.newer == nil || len(r.newer) >= maxSessions {
		r.older = r.newer
		r.newer = map[string]session{}
	}
	r.newer[id] = s
}
