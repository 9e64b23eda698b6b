package engine

import (
	"context"
	"sync"

	"github.com/holdfast-go/holdfast/internal/stack"
)

// taskGroup tracks the engine's goroutines and requests so that Close can wait for
// them. It shuts down in two steps. After beginClose no acquisition starts, but
// releases still do. After stop nothing starts.
type taskGroup struct {
	ctx          context.Context // canceled by stop
	cancel       context.CancelFunc
	open         context.Context // canceled by beginClose
	cancelOpen   context.CancelFunc
	all          sync.WaitGroup
	acquisitions counter // counted separately, because each may leave a grant to release

	mu      sync.Mutex // guards the fields below
	closing bool
	stopped bool
}

func newTaskGroup() *taskGroup {
	g := &taskGroup{}
	g.ctx, g.cancel = context.WithCancel(context.Background())
	g.open, g.cancelOpen = context.WithCancel(g.ctx)
	return g
}

// start runs f in a new goroutine. It returns false if g has stopped.
func (g *taskGroup) start(f func(context.Context)) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.stopped {
		return false
	}
	g.all.Go(func() { f(g.ctx) })
	return true
}

// run runs f in the calling goroutine. It returns false if g has stopped.
func (g *taskGroup) run(f func()) bool {
	g.mu.Lock()
	if g.stopped {
		g.mu.Unlock()
		return false
	}
	g.all.Add(1)
	g.mu.Unlock()
	defer g.all.Done()
	f()
	return true
}

// startAcquisition runs f in a new goroutine. It returns false if g is closing.
func (g *taskGroup) startAcquisition(f func(context.Context)) bool {
	if !g.admit() {
		return false
	}
	g.startAdmitted(f)
	return true
}

// runAcquisition runs f in the calling goroutine. It returns false if g is closing.
func (g *taskGroup) runAcquisition(f func(context.Context)) bool {
	if !g.admit() {
		return false
	}
	g.runAdmitted(f)
	return true
}

// readmit allows one call of startAdmitted, even if g is closing. A running acquisition
// uses it to continue in another goroutine.
func (g *taskGroup) readmit() {
	g.acquisitions.add(1)
	g.all.Add(1)
}

func (g *taskGroup) admit() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closing {
		return false
	}
	g.acquisitions.add(1)
	g.all.Add(1)
	return true
}

func (g *taskGroup) startAdmitted(f func(context.Context)) {
	go func() {
		stack.Grow()
		g.runAdmitted(f)
	}()
}

func (g *taskGroup) runAdmitted(f func(context.Context)) {
	defer g.all.Done()
	defer g.acquisitions.add(-1)
	f(g.ctx)
}

// beginClose refuses new acquisitions and reports whether this is the first call.
func (g *taskGroup) beginClose() bool {
	defer g.cancelOpen()
	g.mu.Lock()
	defer g.mu.Unlock()
	first := !g.closing
	g.closing = true
	return first
}

func (g *taskGroup) isClosing() bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.closing
}

// stop refuses new tasks and cancels the running ones.
func (g *taskGroup) stop() {
	g.mu.Lock()
	g.stopped = true
	g.mu.Unlock()
	g.cancel()
}
