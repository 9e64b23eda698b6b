package daemon

import (
	"sync"
	"time"

	"golang.org/x/sync/singleflight"
)

// A cachedCheck runs a costly check only when asked, and one at a time.
type cachedCheck struct {
	check    func() error  // must end by itself
	maxAge   time.Duration // of a result
	patience time.Duration // after this time, a caller gets the previous result

	running singleflight.Group
	ended   time.Time // only for refresh

	mu  sync.Mutex // guards err
	err error
}

// result returns the latest result. It is nil until the first check has ended.
func (c *cachedCheck) result() error {
	select {
	case <-c.running.DoChan("", c.refresh):
	case <-time.After(c.patience):
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.err
}

// refresh runs the check if it is due.
func (c *cachedCheck) refresh() (any, error) {
	if time.Since(c.ended) >= c.maxAge {
		err := c.check()
		c.mu.Lock()
		defer c.mu.Unlock()
		c.ended, c.err = time.Now(), err
	}
	return nil, nil
}
