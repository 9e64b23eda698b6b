package conns

import (
	"sync"
	"time"
)

const (
	firstFailurePause = 2 * time.Second
	maxFailurePause   = 10 * time.Second
)

// A FailurePause suspends an optional request after a failure. It doubles while the request keeps
// failing, so that a passing fault costs little.
type FailurePause struct {
	mu     sync.Mutex
	length time.Duration // 0 after a success
	until  time.Time
}

func (p *FailurePause) Active() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return time.Now().Before(p.until)
}

// Record notes the result of a request. Those that fail together count once.
func (p *FailurePause) Record(failed bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if now := time.Now(); !failed {
		p.length = 0
	} else if !now.Before(p.until) {
		p.length = min(max(2*p.length, firstFailurePause), maxFailurePause)
		p.until = now.Add(p.length)
	}
}
