package drivertest

import (
	"context"
	"fmt"
	"time"

	"github.com/holdfast-go/holdfast/driver"
)

// A netState is an immutable snapshot of the simulated network and server.
type netState struct {
	partitioned  bool
	partitionErr error
	frozen       bool
	ctx          context.Context // canceled when this state is replaced
	cancel       context.CancelFunc
}

func (f *Faulty) loadState() *netState {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.state
}

// updateState replaces the state with a copy modified by set.
func (f *Faulty) updateState(set func(s *netState)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	s := *f.state
	set(&s)
	s.ctx, s.cancel = context.WithCancel(f.lifetime)
	f.state.cancel()
	f.state = &s
}

func (f *Faulty) connected() bool { return !f.loadState().partitioned }

// waitThawed blocks while the store is frozen. It returns false if f was closed.
func (f *Faulty) waitThawed(lifetime context.Context) bool {
	for s := f.loadState(); s.frozen && lifetime.Err() == nil; s = f.loadState() {
		<-s.ctx.Done() // Close also cancels s.ctx
	}
	return lifetime.Err() == nil
}

// A result is the store's reply to one request.
type result[R any] struct {
	value R
	err   error
}

// roundTrip sends one request through the simulated network and waits for the
// reply until ctx is done. If no fault applies, it calls the store directly.
func roundTrip[R any](ctx context.Context, f *Faulty, fault Fault, call func(context.Context) (R, error)) (R, error) {
	var zero R
	if f.lifetime.Err() != nil {
		return zero, driver.ErrClosed
	}
	if ctx.Err() != nil {
		return zero, fmt.Errorf("%w: %w", driver.ErrUnavailable, ctx.Err())
	}
	if s := f.loadState(); fault.isNoop() && !s.partitioned && !s.frozen {
		return call(ctx)
	}
	reply := make(chan result[R], 1)
	x := exchange[R]{f: f, fault: fault, call: call, reply: reply}
	f.spawn(func(lifetime context.Context) { x.run(context.WithoutCancel(ctx), lifetime) })
	select {
	case res := <-reply:
		return res.value, res.err
	case <-ctx.Done():
		return zero, fmt.Errorf("%w: %w", driver.ErrUnknown, ctx.Err())
	case <-f.lifetime.Done():
		return zero, driver.ErrClosed
	}
}

// An exchange is one request and its reply in transit. It continues after the
// caller has given up.
type exchange[R any] struct {
	f     *Faulty
	fault Fault
	call  func(context.Context) (R, error)
	reply chan<- result[R]
}

// run performs the exchange. The values context carries the caller's values but
// not its cancellation. If a message is lost silently, run sends no reply.
func (x exchange[R]) run(values, lifetime context.Context) {
	if !sleep(lifetime, x.fault.Before) {
		return
	}
	x.sendDuplicates(values)
	if x.fault.LoseRequest {
		x.fail(x.fault.Err)
		return
	}
	res, ok := x.deliver(values, lifetime)
	if ok && x.fault.LoseReply {
		x.fail(x.fault.Err)
		return
	}
	if ok && !sleep(lifetime, x.fault.After) {
		return
	}
	if s := x.f.loadState(); !ok || s.partitioned {
		x.fail(s.partitionErr)
		return
	}
	x.reply <- res
}

// sendDuplicates schedules the copies that Fault.Again specifies.
func (x exchange[R]) sendDuplicates(values context.Context) {
	for _, d := range x.fault.Again {
		x.f.spawn(func(lifetime context.Context) {
			if sleep(lifetime, d) {
				_, _ = x.deliver(values, lifetime)
			}
		})
	}
}

// deliver executes the request on the store. It returns false if the request
// does not reach the store.
func (x exchange[R]) deliver(values, lifetime context.Context) (res result[R], ok bool) {
	if !x.f.connected() || !x.f.waitThawed(lifetime) {
		return res, false
	}
	ctx, cancel := context.WithCancel(values)
	defer cancel()
	defer context.AfterFunc(lifetime, cancel)()
	res.value, res.err = x.call(ctx)
	return res, true
}

// fail sends err to the caller. If err is nil, the caller gets no reply.
func (x exchange[R]) fail(err error) {
	if err != nil {
		x.reply <- result[R]{err: err}
	}
}

// spawn runs fn in a goroutine that Close cancels and waits for.
func (f *Faulty) spawn(fn func(lifetime context.Context)) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if !f.closed {
		f.inFlight.Go(func() { fn(f.lifetime) })
	}
}

// sleep waits for d. It returns false if ctx is done first.
func sleep(ctx context.Context, d time.Duration) bool {
	if d <= 0 {
		return ctx.Err() == nil
	}
	timer := time.NewTimer(d)
	defer timer.Stop()
	return waitEither(ctx, timer.C, nil) == nil
}
