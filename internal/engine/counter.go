package engine

import (
	"context"
	"sync"
)

// counter counts unfinished work. Unlike with a sync.WaitGroup, a wait can be
// canceled, and the count may rise from zero at any time.
type counter struct {
	mu   sync.Mutex // guards the fields below
	n    int
	zero chan struct{} // closed when n reaches 0; nil if there is no waiter
}

func (c *counter) add(delta int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.n += delta
	if c.n == 0 && c.zero != nil {
		close(c.zero)
		c.zero = nil
	}
}

func (c *counter) value() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.n
}

// wait waits until the count is zero or ctx is done.
func (c *counter) wait(ctx context.Context) error {
	c.mu.Lock()
	if c.n == 0 {
		c.mu.Unlock()
		return nil
	}
	if c.zero == nil {
		c.zero = make(chan struct{})
	}
	zero := c.zero
	c.mu.Unlock()
	select {
	case <-zero:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
