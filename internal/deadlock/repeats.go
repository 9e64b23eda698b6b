package deadlock

import (
	"maps"
	"sync"
	"time"
)

// repeatAfter is how long a report stands for all others with its text.
const repeatAfter = time.Minute

// Repeats keeps a log short, although every call in a deadlock gets the report. The zero value
// is ready for use.
type Repeats struct {
	mu    sync.Mutex
	shown map[string]time.Time
}

// IsNew reports whether text is to be shown, because it has not been shown lately.
func (r *Repeats) IsNew(text string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	if time.Since(r.shown[text]) < repeatAfter {
		return false
	}
	if r.shown == nil {
		r.shown = make(map[string]time.Time)
	}
	maps.DeleteFunc(r.shown, func(_ string, at time.Time) bool { return time.Since(at) >= repeatAfter })
	r.shown[text] = time.Now()
	return true
}
