package main

import (
	"context"
	"math/rand/v2"
	"time"

	"github.com/holdfast-go/holdfast"
)

func mutex(c *holdfast.Client, ttl time.Duration, _ int) (lockFunc, int) {
	return c.Mutex("job", &holdfast.MutexOptions{TTL: ttl}).Lock, exclusive
}

func fair(c *holdfast.Client, ttl time.Duration, _ int) (lockFunc, int) {
	return c.Mutex("job", &holdfast.MutexOptions{TTL: ttl, Fair: true}).Lock, exclusive
}

func readWrite(c *holdfast.Client, ttl time.Duration, goroutine int) (lockFunc, int) {
	rw := c.RWMutex("job", &holdfast.RWMutexOptions{TTL: ttl})
	if goroutine == 0 {
		return rw.Lock, exclusive
	}
	// Without a pause, the queue keeps its first order, in which a writer may lie between the
	// readers of any two processes.
	return func(ctx context.Context) (*holdfast.Lease, error) {
		time.Sleep(rand.N(20 * time.Millisecond))
		return rw.RLock(ctx)
	}, 1
}

func permits(c *holdfast.Client, ttl time.Duration, goroutine int) (lockFunc, int) {
	const limit = 3
	s, n := c.Semaphore("job", limit, &holdfast.SemaphoreOptions{TTL: ttl}), 1+goroutine%limit
	return func(ctx context.Context) (*holdfast.Lease, error) {
		time.Sleep(rand.N(20 * time.Millisecond)) // as for readers
		return s.Acquire(ctx, n)
	}, n * exclusive / limit
}
