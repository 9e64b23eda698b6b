package daemon

import (
	"sync"
	"time"
)

// A cachedCheck runs a costly check only when asked, and one at a time.
type cachedCheck struct {
	check    func() error  // must end by itself
	maxAge   time.Duration // of a result
	patience time.Duration // after this time, a caller gets the previous result

	mu      sync.Mutex    // guards the fields below
	running chan struct{} // nil unless the check runs; closed at its end
	ended   time.Time
	err     error
}

// result returns the latest result. It is nil until the first check has ended.
func (c *cachedCheck) result() error {
	if done := c.refresh(); done != nil {
		select {
		case <-done:
		case <-time.After(c.patience):
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// refresh starts the check if it is due, and returns c.running.
func (c *cachedCheck) refresh() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.running == nil && time.Since(c.ended) >= c.maxAge {
		c.running = make(chan struct{})
		go func() {
			err := c.check()
			c.mu.Lock()
			defer c.mu.Unlock()
			close(c.running)
			c.running, c.ended, c.err = nil, time.Now(), err
		}()
	}
	return c.running
}
