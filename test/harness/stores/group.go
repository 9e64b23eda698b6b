package stores

import (
	"sync"
	"testing"
)

// A Group runs subtests that mostly wait, all at once whatever -parallel says. They start their
// servers one after another, because that keeps a processor busy.
type Group struct{ running sync.WaitGroup }

// Run starts a subtest, and returns when that has called started or has ended.
func (g *Group) Run(t *testing.T, name string, test func(t *testing.T, started func())) {
	ready := make(chan struct{})
	started := sync.OnceFunc(func() { close(ready) })
	g.running.Go(func() {
		defer started()
		t.Run(name, func(t *testing.T) { test(t, started) })
	})
	<-ready
}

// Wait waits for the subtests. Their parent must call it before it returns.
func (g *Group) Wait() { g.running.Wait() }
